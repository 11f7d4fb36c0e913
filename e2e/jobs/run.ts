// Runs a job with the `tributary` command: training in a simulation, which is faster, and tasks with real processes.
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { checkoutFolder } from '#build/common/paths.ts'
import { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import { type FolderOptions, readRecipes, writeJobFolder } from './folder.ts'
import type { Job } from './jobs.ts'

interface JobOptions extends FolderOptions {
  readonly maxRounds?: number
  /** Entry file of the command. Default: the source. */
  readonly tool?: string
}

const TIMEOUT_MS = 10 * 60_000

/** Leaves the status in `out/job.status.json`, and a trained model in `out/job.onnx`. Throws unless the job completes. */
export async function runJob(folder: string, job: Job, options: JobOptions): Promise<FederatedRoundStatus> {
  const { maxRounds = Infinity, tool = join(checkoutFolder, 'cli/main.ts') } = options
  const recipe = readRecipes().get(job.name)
  if (!recipe) throw new Error(`docs/guides/recipes.md has no recipe for ${job.name}`)
  const limited = {
    ...recipe,
    ...(recipe.rounds !== undefined && { rounds: Math.min(recipe.rounds, maxRounds) }),
  }
  writeJobFolder(folder, job, limited, options)
  const out = join(folder, 'out')
  const command = [tool, recipe.task ? 'run' : 'simulate', folder, '--out', out, '--skip-alone']
  await promisify(execFile)(process.execPath, command, { timeout: TIMEOUT_MS })
  return FederatedRoundStatus.parse(JSON.parse(readFileSync(join(out, 'job.status.json'), 'utf8')))
}
