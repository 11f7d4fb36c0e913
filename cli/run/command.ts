import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command } from 'commander'
import { addDashboardOptions } from '../dashboard/options.ts'
import { addLiveOptions } from './live/options.ts'
import type { RunFlags } from './process.ts'
import type { Dependencies } from '../dependencies.ts'

export function createRunCommand(dependencies: Dependencies): Command {
  const command = new Command('run')
    .description(
      "run a campaign folder locally without a cluster: start the hub, the operator, and each device's training and agent processes",
    )
    .argument(
      '<folder>',
      'folder with manifests, the model and data/<device>/, as created by `tributary new`',
    )
    .option('--serve', 'keep serving predictions until Ctrl-C; makes the FederatedRound optional')
    .option(
      '--allow-trainer',
      "run each container trainer's command on this machine, with your permissions and environment",
    )
    .option(
      '--out <folder>',
      'save the merged model, its signed manifest, each final status and all objects to this directory',
    )
    .option('--plot <file>', "write an SVG plot of each FederatedRound's metric per round")
  return addDashboardOptions(addLiveOptions(command)).action(async (folder: string, flags: RunFlags) => {
    const { STATE_DIR_PREFIX } = await import('#local/node-switches.ts')
    const root = await mkdtemp(join(tmpdir(), STATE_DIR_PREFIX))
    const { warmCompileCache } = await import('./compile-cache.ts')
    dependencies.environment['NODE_COMPILE_CACHE'] = await warmCompileCache(join(root, 'code'))
    const { runAndExit } = await import('./process.ts')
    await runAndExit(folder, flags, root, dependencies)
  })
}
