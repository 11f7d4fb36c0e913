// Converts a campaign's results to their form in a record: without node names, and bounded. Pure.
import { withCoverage } from '../common/coverage.ts'
import { truncate } from '#util/text/shorten.ts'
import type { EvaluatorsStatus } from '../federated-round/evaluators.ts'
import type { FederatedRoundSpec } from '../federated-round/federated-round.ts'
import { getMetricDirection } from '../federated-round/metric-direction.ts'
import type { EvaluationStatus } from '../federated-round/results.ts'
import { getBestMetric } from '../federated-round/spec-access.ts'
import type { StatisticsStatus } from '../federated-round/statistics.ts'
import type { CampaignRecordSpec } from './campaign-record.ts'
import { MAX_CLASS_NAME_LENGTH, measureJson } from './limits.ts'
import type { RecordedRound } from '../round-summary/stored.ts'

export type Best = NonNullable<CampaignRecordSpec['best']>
type Statistics = NonNullable<CampaignRecordSpec['statistics']>

const MAX_STATISTICS_BYTES = 88 * 1024

/** For a campaign whose hub did not rank the rounds, as in 0.2.0. */
export function rankRounds(
  rounds: readonly RecordedRound[],
  spec: Partial<FederatedRoundSpec>,
): Best | undefined {
  const metricName = getBestMetric(spec)
  const sign = getMetricDirection(spec, metricName) === 'Higher' ? 1 : -1
  let best: { round: RecordedRound; value: number } | undefined
  for (const round of rounds) {
    const value = Object.hasOwn(round.metrics, metricName) ? round.metrics[metricName] : undefined
    if (value !== undefined && (!best || sign * value > sign * best.value)) best = { round, value }
  }
  return (
    best && {
      round: best.round.round,
      metricName,
      metrics: best.round.metrics,
      ...withCoverage(best.round.coverage),
    }
  )
}

export function toBestDetails({
  spread,
  confusion,
  metricError,
  coverage,
}: EvaluationStatus): Pick<Best, 'spread' | 'confusion' | 'metricError' | 'coverage'> {
  return {
    ...(metricError !== undefined && { metricError }),
    ...withCoverage(coverage),
    ...(spread && {
      spread: spread.map(({ metric, worst, median, best }) => ({
        metric,
        worst: worst.value,
        median: median.value,
        best: best.value,
      })),
    }),
    ...(confusion && { confusion: confusion.map((row) => ({ ...row, label: shorten(row.label) })) }),
  }
}

/** The notes may name nodes. */
export const toRecordedScores = ({
  notes: _notes,
  ...scores
}: EvaluatorsStatus): CampaignRecordSpec['evaluators'] => scores

/** Drops the groups if the result is too large, and then columns from the end. */
export function toRecordedStatistics({
  zones = [],
  omittedZones = 0,
  ...overall
}: StatisticsStatus): Statistics {
  const zoneCount = zones.length + omittedZones
  const whole = { ...overall, ...(zoneCount > 0 && { omittedZones: zoneCount }) }
  if (measureJson(whole) <= MAX_STATISTICS_BYTES) return whole
  const { groups, columns, ...counts } = whole
  const kept = [...columns]
  while (measureJson(kept) > MAX_STATISTICS_BYTES) kept.pop()
  return {
    ...counts,
    columns: kept,
    ...(groups && { omittedGroups: groups.length }),
    ...(kept.length < columns.length && { omittedColumns: columns.length - kept.length }),
  }
}

const shorten = (name: string): string => truncate(name, MAX_CLASS_NAME_LENGTH, { wellFormed: true })
