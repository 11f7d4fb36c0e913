// Defines the arguments of `tributary watch`, which also runs as the plugin `kubectl tributary watch`.
import { Command } from 'commander'
import type { ConnectionFlags } from '../cluster/connection.ts'
import { addConnectionOptions } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'

export function createWatchCommand(dependencies: Dependencies): Command {
  return addConnectionOptions(new Command('watch'))
    .description(
      'watch a FederatedRound on a cluster until it finishes; exit status 0 if it completes, 1 if it fails',
    )
    .argument('<name>', 'name of the FederatedRound')
    .action(async (name: string, flags: ConnectionFlags) => {
      const { watchAndExit } = await import('./watch.ts')
      await watchAndExit(name, flags, dependencies)
    })
}
