// The forms in which a RoundSummary is stored: a FederatedRound's status, the hub's log, and a CampaignRecord.
import type * as z from 'zod'
import { roundValue, toStatusMetrics } from './rounding.ts'
import { keep, listOmitted, omit, selectFields, type Selection } from './rules.ts'
import { ONLY_FROM_HUB, RoundSummary } from './summary.ts'

const roundClipping: Selection<RoundSummary>['clipping'] = (clipping) =>
  selectFields(clipping, { norm: roundValue, ...keep('clipped', 'capped') })

const roundScores: Selection<RoundSummary>['evaluators'] = (scores) => ({
  ...scores,
  metrics: toFiniteMetrics(scores.metrics),
})

const IN_STATUS = {
  ...keep('round', 'updates', 'wanted', 'samples', 'evaluations', 'coverage'),
  metrics: toStatusMetrics,
  metricError: roundValue,
  evaluators: roundScores,
  clipping: roundClipping,
  trainingLoss: roundValue,
  trainingMetrics: toStatusMetrics,
  receivedMetrics: toStatusMetrics,
  late: ({ counted, dropped }) => ({ counted, dropped }),
  cutOff: true,
  completedAt: (time) => time.replace(/\.\d{3}Z$/, 'Z'),
  ...omit('status.attempt has that of the current round.', 'attempts'),
  ...omit('The operator builds a status without reading the log.', ...ONLY_FROM_HUB),
} satisfies Selection<RoundSummary>

const IN_LOG = {
  ...keep('round', 'attempts', 'updates', 'wanted', 'samples', 'evaluations', 'coverage', 'late'),
  metrics: toFiniteMetrics,
  trainingLoss: roundValue,
  metricError: roundValue,
  evaluators: roundScores,
  clipping: roundClipping,
  baseline: ({ type, metrics }) => ({ type, metrics: toFiniteMetrics(metrics) }),
  ...keep('spread', 'startedAt', 'completedAt', 'bytesUp', 'bytesDown'),
  ...keep('totalBytesUp', 'totalBytesDown', 'totalSeconds', 'partialTotals'),
  ...omit('Only the status has these so far.', 'trainingMetrics', 'receivedMetrics', 'cutOff'),
} satisfies Selection<RoundSummary>

const NOT_IN_RECORD = listOmitted({
  ...IN_LOG,
  ...omit('It hardly changes, so the record has it once.', 'baseline'),
})

export const StatusRound = RoundSummary.omit(listOmitted(IN_STATUS))
export type StatusRound = z.output<typeof StatusRound>
export const toStatusRound = (summary: RoundSummary): StatusRound => selectFields(summary, IN_STATUS)

export const LoggedRound = RoundSummary.omit(listOmitted(IN_LOG))
export type LoggedRound = z.output<typeof LoggedRound>
export const toLoggedRound = (summary: RoundSummary): LoggedRound => selectFields(summary, IN_LOG)

/** A round that is known only from a FederatedRound's status has no start time, bytes, totals or spread. */
export const RecordedRound = RoundSummary.omit(NOT_IN_RECORD)
export type RecordedRound = z.output<typeof RecordedRound>

/** Keeps the spread of the given metrics only, because all spreads would triple a round's size. */
export function toRecordedRound(
  { spread = [], ...round }: RoundSummary,
  metricNames: readonly (string | undefined)[],
): RecordedRound {
  // Fields that a newer release has recorded are preserved.
  const fields = Object.entries(round).filter(([field]) => !Object.hasOwn(NOT_IN_RECORD, field))
  const kept = spread.filter(({ metric }) => metricNames.includes(metric))
  return { ...(Object.fromEntries(fields) as RecordedRound), ...(kept.length > 0 && { spread: kept }) }
}

/** JSON cannot store other numbers. */
function toFiniteMetrics(metrics: Record<string, number>): Record<string, number> {
  return toStatusMetrics(
    Object.fromEntries(Object.entries(metrics).filter(([, value]) => Number.isFinite(value))),
  )
}
