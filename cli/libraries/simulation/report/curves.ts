// Chooses the values by which campaigns are compared.
import type { Coverage } from '#crds/common/coverage.ts'
import type { RunResult } from '../engine/engine.ts'

export interface Curve {
  readonly run: RunResult
  readonly metric: string
  /** The metric's name, which starts with "test" if the values are from the test set. */
  readonly label: string
  /** One per round; undefined if the round has no such metric. */
  readonly values: readonly (number | undefined)[]
  /** That of the last round. A test set has none. */
  readonly coverage: Coverage
}

export function hasPersonalModels(runs: readonly RunResult[]): boolean {
  return runs.some(({ round }) => round.spec.personalization !== undefined)
}

/**
 * Uses the metric of each campaign's status, on the test set if there is one. A personal model is meant for its own
 * node's data, so if any campaign has personal models, all are compared on the nodes' held-out samples.
 */
export function chooseCurves(runs: readonly RunResult[]): Curve[] {
  const isPersonal = hasPersonalModels(runs)
  // A campaign that diverged early has no metric of its own.
  const common =
    runs.map(({ round }) => round.status?.metricName).find((name) => name !== undefined) ?? 'loss'
  return runs.map((run) => {
    const name = run.round.status?.metricName ?? common
    const usesTest = !isPersonal && run.rounds.some(({ test }) => test !== undefined)
    const values = run.rounds.map(({ test, metrics }) => (usesTest ? test : metrics)?.[name])
    const coverage = usesTest ? undefined : run.rounds.at(-1)?.coverage
    return { run, metric: name, label: usesTest ? `test ${name}` : name, values, coverage }
  })
}
