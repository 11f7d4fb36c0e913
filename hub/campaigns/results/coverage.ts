// Counts the nodes whose samples are behind a set of metrics. Pure.
import type { AttemptRecord } from '#federation/coordinator/store/records.ts'
import type { SummaryRecord } from '#federation/coordinator/store/results.ts'
import { findMetric, MEAN_METRICS } from '#federation/metrics/settings.ts'
import { STATISTICS } from '#federation/metrics/statistics/index.ts'
import type { NodeEvaluation } from '#federation/metrics/summarize.ts'
import { readWeighted } from '#federation/metrics/weights.ts'

/**
 * A node may respond without samples or without values, for example if it withholds its result.
 * @param metric the one that the status shows. If it needs statistics, a node with only means is not covered.
 */
export function isCovered({ samples, metrics, ratios, statistics }: NodeEvaluation, metric = ''): boolean {
  if (samples === 0) return false
  const needs =
    metric in { ...metrics, ...ratios } || MEAN_METRICS.some((name) => name === metric)
      ? undefined
      : findMetric(metric)?.needs
  if (needs) return STATISTICS[needs].marker in readWeighted(statistics?.values ?? {}).vectors
  return [metrics, ratios, statistics?.values].some((values = {}) => Object.keys(values).length > 0)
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
