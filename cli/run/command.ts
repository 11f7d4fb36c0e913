import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { getErrorMessage } from '#util/errors.ts'
import { STATE_DIR_PREFIX } from '#local/state-dir.ts'
import { addDashboardOptions } from '../dashboard/options.ts'
import { runAndReportErrors } from '../errors.ts'
import { requireRuntime } from '../platform.ts'
import { warmCompileCache } from './compile-cache.ts'
import { addLiveOptions } from './live/options.ts'
import type { RunFlags } from './context.ts'
import type { Dependencies } from '../dependencies.ts'

export const SKIP_ALONE =
  'do not train nodes alone after the campaign, which saves time but leaves open whether federating helped'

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
    .option('--skip-alone', SKIP_ALONE)
    .option('--verbose', 'on a terminal, print every round, metric and warning, as in a pipe')
  return addDashboardOptions(addLiveOptions(command)).action((folder: string, flags: RunFlags) =>
    runAndReportErrors(() => start(folder, flags, dependencies)),
  )
}

async function start(folder: string, flags: RunFlags, dependencies: Dependencies): Promise<void> {
  await requireRuntime()
  const { entry, environment } = dependencies
  // Pods start in other directories, where a relative path would mean something else.
  if (environment['TMPDIR']) environment['TMPDIR'] = resolve(environment['TMPDIR'])
  const root = await mkdtemp(join(tmpdir(), STATE_DIR_PREFIX)).catch((error: unknown) => {
    throw new Error(`${getErrorMessage(error)}; set TMPDIR to a directory that you can write to`)
  })
  // Only this user can enter `root`, so nobody else can put code into the cache.
  const { NODE_COMPILE_CACHE: inherited = '' } = environment
  const cache = inherited === '' ? join(root, 'code') : inherited
  environment['NODE_COMPILE_CACHE'] = cache
  if (entry.pathname.endsWith('.ts')) await warmCompileCache(cache)
  const { runAndExit } = await import('./process.ts')
  await runAndExit(folder, flags, root, dependencies)
}
