// A worker thread that simulates one campaign at a time for `--seeds`. The virtual hub and operator need a thread of
// their own to run beside those of other seeds. Importing this file has no effect unless the thread has the `seed` role.
import { parentPort, workerData } from 'node:worker_threads'
import { pino } from 'pino'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { getErrorMessage } from '#util/errors.ts'
import { serveRequests } from '#util/worker-requests.ts'
import type { SimulationInput } from '#simulation/input.ts'
import { simulate } from '#simulation/simulate.ts'
import { formatFailure } from '../output/failure.ts'
import type { EndedCampaign } from '../run/keeper.ts'
import { toEndedCampaign } from './keeper.ts'

export interface SeedJob {
  readonly kind: 'seed'
  /** Has one campaign. */
  readonly input: SimulationInput
  readonly entry: string
  readonly threads: number
  readonly skipAlone: boolean | undefined
  readonly startMs: number
}

export interface SeedResult {
  readonly kind: 'simulated'
  ended?: EndedCampaign
  verdict?: ShownVerdict
  /** Set unless the campaign completed. */
  failure?: string
  readonly warnings: string[]
}

async function simulateSeed(job: SeedJob, signal: AbortSignal): Promise<SeedResult> {
  const { input, threads, skipAlone, startMs } = job
  const entry = new URL(job.entry)
  const result: SeedResult = { kind: 'simulated', warnings: [] }
  const [run] = await simulate(input, {
    pool: { entry, shardEntry: entry, threads },
    savesThreads: true,
    startCompiler: (folder) => startModelCompiler({ entry, folder }),
    log: pino({ level: 'silent' }),
    signal,
    onRound: () => undefined,
    onEnd: (observation) => (result.ended = toEndedCampaign(observation, startMs)),
    onWarning: (warning) => result.warnings.push(warning),
    judge: {
      entry,
      threads,
      skipAlone,
      skipExplanation: true,
      onVerdict: (_, verdict) => (result.verdict = verdict),
    },
  })
  if (run && run.round.status?.phase !== 'Completed')
    result.failure = formatFailure(run.round, run.events, run.endedMs)
  return result
}

if (parentPort && (workerData as { role?: string } | null)?.role === 'seed') {
  serveRequests<SeedJob, SeedResult>(parentPort, {
    handle: simulateSeed,
    toFailure: (error) => ({ message: getErrorMessage(error) }),
  })
}
