import type { FinishedRound } from '../engine/simulation-run.ts'
import type { RunResult } from '../engine/engine.ts'

/** Creates a fake result with one round for each entry of `accuracies`. Each round takes one minute. */
export function createRunResult(name: string, accuracies: readonly number[]): RunResult {
  const rounds = accuracies.map((accuracy, index): FinishedRound => {
    const round = index + 1
    return {
      round,
      metrics: { accuracy, loss: 1 - accuracy },
      seconds: 60 * round,
      completedAt: new Date(60_000 * round).toISOString(),
      updates: 3,
      wanted: 3,
      samples: 300,
      evaluations: 3,
      late: 0,
      trainingLoss: 0.5,
      sentBytes: 1500 * round,
      fetchedBytes: 4_000_000 * round,
      dropped: index,
      parameters: `sha256:${String(round).repeat(64)}`,
    }
  })
  const metadata = { name, namespace: 'default' }
  const status = { phase: 'Completed', metricName: 'accuracy' }
  const round = {
    apiVersion: '',
    kind: '',
    metadata,
    spec: { participants: {} },
    status,
  } as RunResult['round']
  return { name, round, endedMs: 0, rounds, events: [], failures: [], notes: [] }
}
