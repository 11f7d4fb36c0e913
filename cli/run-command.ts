// `tributary run` and its arguments.
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command } from 'commander'
import type { RunFlags } from './run/process.ts'
import type { Surroundings } from './surroundings.ts'

export function runCommand(surroundings: Surroundings): Command {
  return new Command('run')
    .description(
      'run the campaign of a folder on this machine, without a cluster: hub, operator, and a process for the training and the agent of each device',
    )
    .argument(
      '<folder>',
      'with manifests, the model, and data/<device>/ for each device, as `tributary new` writes it',
    )
    .option('--serve', 'keep the agents answering until Ctrl-C; a folder then needs no FederatedRound')
    .option('--out <folder>', 'keep the merged model, its signed manifest and all objects there')
    .action(async (folder: string, flags: RunFlags) => {
      const root = await mkdtemp(join(tmpdir(), 'tributary-run-'))
      const { shareCompiledCode } = await import('./run/compiled-code.ts')
      surroundings.environment['NODE_COMPILE_CACHE'] = await shareCompiledCode(join(root, 'code'))
      const { runAndExit } = await import('./run/process.ts')
      await runAndExit(folder, flags, root, surroundings)
    })
}
