// Summarizes a closed round for the log, from its persisted records. The summary names no nodes.
import { roundValue } from '#crds/round-summary/rounding.ts'
import { toLoggedRound, type LoggedRound } from '#crds/round-summary/stored.ts'
import { toRoundSummary } from '#crds/round-summary/summary.ts'
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { getPlannedMasking } from '#federation/coordinator/plan/protection.ts'
import type { SumRecord } from '#federation/coordinator/store/records.ts'
import { decodeDetails, getSummary } from '#federation/coordinator/summary/finished-rounds.ts'
import type { EvaluationDetails } from '#federation/wire/generated/tributary.ts'
import { buildRoundState } from '../campaign-state.ts'

const MAX_SPREADS = 32

/** @param previous the last round in the log, whose totals this one continues */
export function summarizeForLog(
  campaign: Campaign,
  round: Round,
  previous: LoggedRound | undefined,
): LoggedRound {
  const details = decodeDetails(getSummary(round))
  return toLoggedRound({
    ...toRoundSummary(buildRoundState(campaign, round), getPlanType(campaign.plan)),
    ...(details && { baseline: details.baseline, spread: summarizeSpread(details) }),
    ...measureCost(campaign, round, previous),
  })
}

function summarizeSpread({ spreads }: EvaluationDetails): LoggedRound['spread'] {
  const spread = spreads
    .map(({ metric, worst, median, best }) => ({
      metric,
      worst: roundValue(worst?.value ?? Number.NaN),
      median: roundValue(median?.value ?? Number.NaN),
      best: roundValue(best?.value ?? Number.NaN),
    }))
    .filter(({ worst, median, best }) => [worst, median, best].every(Number.isFinite))
  return spread.length > 0 ? spread.slice(0, MAX_SPREADS) : undefined
}

function measureCost(campaign: Campaign, round: Round, previous: LoggedRound | undefined) {
  const startedMs = round.attempt.firstOpenedMs ?? round.attempt.openedMs
  const { closedMs = startedMs, sent } = round.closed ?? {}
  const { round: last = 0, totalBytesUp = 0, totalBytesDown = 0, totalSeconds = 0 } = { ...previous }
  const bytesUp = sumUploads(campaign, round.number)
  const gaps = [previous?.partialTotals, last + 1 < round.number, !sent, sent?.isPartial]
  return {
    startedAt: new Date(startedMs).toISOString(),
    bytesUp,
    ...(sent && !sent.isPartial && { bytesDown: sent.bytes }),
    totalBytesUp: totalBytesUp + bytesUp,
    totalBytesDown: totalBytesDown + (sent?.bytes ?? 0),
    // The clock may have been set back.
    totalSeconds: Math.round(1000 * totalSeconds + Math.max(0, closedMs - startedMs)) / 1000,
    ...(gaps.includes(true) && { partialTotals: true }),
  } satisfies Partial<LoggedRound>
}

/** An upload is stored under the round that it was trained from, which is an earlier one if it was late. */
function sumUploads({ rounds, plan }: Campaign, number: number): number {
  // The hub computes a group's sum itself, from one upload of the same size for each member.
  const isMasked = getPlannedMasking(plan) !== undefined
  const measureSum = ({ size, members }: SumRecord): number => (isMasked ? size * members.length : size)
  return [...rounds.values()]
    .flatMap(({ number: trainedFrom, updates, sums }) => {
      const counts = ({ countsIn = trainedFrom }: Pick<SumRecord, 'countsIn'>): boolean => countsIn === number
      return [
        ...[...updates.values()].filter(counts).map(({ size }) => size),
        ...[...sums.values()].filter(counts).map(measureSum),
      ]
    })
    .reduce((sum, size) => sum + size, 0)
}
