// Counts the nodes whose samples are behind a set of metrics. Pure.
import type { AttemptRecord } from '#federation/coordinator/store/records.ts'
import type { SummaryRecord } from '#federation/coordinator/store/results.ts'
import type { NodeEvaluation } from '#federation/metrics/summarize.ts'

/** A node may respond without samples or without values, for example if it withholds its result. */
export function isCovered({ samples, metrics, ratios, statistics }: NodeEvaluation): boolean {
  return (
    samples > 0 && [metrics, ratios, statistics?.values].some((values = {}) => Object.keys(values).length > 0)
  )
}

export function addCoverage(
  summary: SummaryRecord,
  nodes: number,
  { population, participants }: Pick<AttemptRecord, 'population' | 'participants'>,
): SummaryRecord {
  // A retry keeps the population of the first attempt, although nodes may have joined since.
  const eligible = Math.max(population, participants.length)
  const isPartial = nodes < eligible && Object.keys(summary.metrics).length > 0
  return isPartial ? { ...summary, coverage: { nodes, eligible } } : summary
}
