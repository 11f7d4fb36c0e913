// What a campaign has measured. Its status has the most detail; after deletion, its record has what remains.
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import type { CampaignPage } from '#dashboard/api.ts'
import { listRoundMetrics, toPlainMetric } from '#insights/evaluators.ts'

interface NodeValue {
  value: number
  /** A record names no nodes. */
  node?: string
}

interface SpreadRow {
  metric: string
  worst: NodeValue
  median: NodeValue
  best: NodeValue
}

export interface Evaluation extends Pick<
  EvaluationStatus,
  | 'round'
  | 'metrics'
  | 'metricError'
  | 'coverage'
  | 'baseline'
  | 'classes'
  | 'confusion'
  | 'notes'
  | 'withheld'
> {
  spread?: SpreadRow[] | undefined
}

export function findEvaluation({ campaign, record, curve }: CampaignPage): Evaluation | undefined {
  if (campaign?.status?.evaluation) return campaign.status.evaluation
  const { best, baseline } = record?.spec ?? {}
  if (!best) {
    const last = curve.points.findLast(({ metrics }) => Object.keys(metrics).length > 0)
    return last && { round: last.round, metrics: last.metrics, coverage: last.coverage, baseline }
  }
  const spread = best.spread?.map(({ metric, worst, median, best: value }) => ({
    metric,
    worst: { value: worst },
    median: { value: median },
    best: { value },
  }))
  const { round, metrics, metricError, coverage, confusion } = best
  return {
    round,
    metrics,
    ...(metricError !== undefined && { metricError }),
    coverage,
    confusion,
    baseline,
    spread,
  }
}

/** Lists the metric names. The first is the verdict's metric if the curve has it, or else the campaign's metric. */
export function listMetricNames({ curve, row, verdict }: CampaignPage): string[] {
  const names = new Set(
    [{ metrics: curve.initial ?? {} }, ...curve.points].flatMap(listRoundMetrics).map(toPlainMetric),
  )
  const main = verdict && names.has(verdict.metric) ? verdict.metric : toPlainMetric(row.metric?.name ?? '')
  return [...names].sort((a, b) => Number(b === main) - Number(a === main) || a.localeCompare(b))
}
