// Limits each node's influence on a merge: its weight is capped and its update is clipped. The hub and the edge
// controllers both use this file, so an update has the same factor on either route.
//
// The norm is the one measured when the update was accepted: after decoding, and over all of its values. So neither a
// codec nor running state offers a way around it.
import { clippingFactor } from '#federation/aggregation/clipping.ts'
import type { ClippingState } from '#federation/wire/generated/tributary.ts'
import { sumBy } from '#util/sum.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { getProtection, type ProtectedPlan } from '../plan/protection.ts'
import type { AttemptRecord, SumRecord, UpdateRecord } from '../store/records.ts'
import { MAX_METRIC } from '../updates/bounds.ts'

type Measured = Pick<UpdateRecord, 'samples' | 'norm'>
type Basis = Pick<AttemptRecord, 'round' | 'clippingNorm'>

export interface Influence {
  /** The share of the mean's divisor. */
  readonly weight: number
  /** Scales the values, from 0 to 1. */
  readonly factor: number
}

/** A sum is rounded to float32, which must not make an honest one look too large. */
const SUM_TOLERANCE = 1 + 2 ** -20

/** @param basis the round that the update was trained from: an edge controller knows no other */
export function limitUpdate(
  plan: ProtectedPlan,
  basis: Basis,
  { samples, norm = MAX_METRIC }: Measured,
): Influence {
  const limit = getClippingNorm(plan, basis)
  const weight = getWeight(plan, samples)
  if (limit === undefined) return { weight, factor: 1 }
  // Decoding overflowed. No positive factor makes such values finite, and a factor of 0 skips them.
  return { weight, factor: norm >= MAX_METRIC ? 0 : clippingFactor(norm, limit) }
}

/**
 * The members of a sum were clipped before they were added. The sum is bounded again, so that a hostile edge
 * controller can do no more than all of its nodes together.
 * @returns also `scale`: Σ weight · factor of the members
 */
export function limitSum(plan: ProtectedPlan, basis: Basis, sum: SumRecord): Influence & { scale: number } {
  const members = sum.members.map((member) => limitUpdate(plan, basis, member))
  const weight = sum.weight ?? sumBy(members, (member) => member.weight)
  const scale = sum.weight ?? sumBy(members, (member) => member.weight * member.factor)
  const limit = getClippingNorm(plan, basis) ?? Infinity
  return { weight, scale, factor: clippingFactor(sum.norm ?? 0, weight * limit * SUM_TOLERANCE) }
}

function getWeight(plan: ProtectedPlan, samples: number): number {
  const { guarantee, maxSamples = Infinity } = getProtection(plan)
  return guarantee?.type === 'Nodes' ? 1 : Math.min(samples, maxSamples)
}

/** Throws rather than merge unclipped updates. */
export function getClippingNorm(plan: ProtectedPlan, { round, clippingNorm }: Basis): number | undefined {
  if (getProtection(plan).clipping && clippingNorm === undefined)
    throw new Error(`round ${round} has no clipping norm, but its campaign clips updates`)
  return clippingNorm
}

/** The norm of the round that follows `previous`, or of the first round. */
export function chooseClippingNorm(
  plan: ProtectedPlan,
  previous: Pick<Round, 'result'> | undefined,
): Pick<AttemptRecord, 'clippingNorm'> {
  const { clipping } = getProtection(plan)
  if (!clipping) return {}
  if (clipping.type === 'Fixed') return { clippingNorm: clipping.maximumNorm }
  return { clippingNorm: previous?.result?.nextClippingNorm ?? clipping.initialNorm }
}

/** The counts are exact. With secure aggregation the nodes clip and cap themselves, and the hub cannot count. */
export function describeClipping(
  { plan, rounds, counted }: Campaign,
  round: Round,
): ClippingState | undefined {
  const { clipping, maxSamples, secureAggregation } = getProtection(plan)
  if (!clipping && maxSamples === undefined) return undefined
  const { clippingNorm: norm } = round.attempt
  if (secureAggregation) return norm === undefined ? undefined : { norm }
  const updates = round.commit?.updates ?? [...counted.get(round.number).values()]
  const clipped = updates.filter(
    (update) =>
      limitUpdate(plan, (rounds.get(update.trainedFrom ?? round.number) ?? round).attempt, update).factor < 1,
  )
  return {
    ...(clipping && { norm, clipped: clipped.length }),
    ...(maxSamples !== undefined && { capped: updates.filter(({ samples }) => samples > maxSamples).length }),
  }
}
