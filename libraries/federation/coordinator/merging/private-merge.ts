// What a merge releases under a Nodes guarantee: the noised sum of the updates, and a noised count that steers adaptive
// clipping. Neighboring fleets have the same participants, but one of them contributes nothing to any sum. So the
// number of updates is public and may be the divisor. A round has one commit, whatever the number of attempts, and a
// commit has one update per node.
import { adaptNorm } from '#federation/aggregation/clipping.ts'
import type { MergeOptions } from '#federation/aggregation/merge.ts'
import { splitNodesNoise, type NodesNoise } from '#federation/privacy/mechanism.ts'
import { addNoise, newNoiseKey } from '#federation/privacy/noise.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { getNodesGuarantee, getProtection, type ProtectedPlan } from '../plan/protection.ts'
import type { ResultRecord, StartRecord } from '../store/records.ts'
import { getClippingNorm } from './influence.ts'
import { loadOrCreateNoiseKey } from './noise-key.ts'

export interface RoundNoise {
  readonly key: Uint8Array
  readonly multipliers: NodesNoise
  readonly clippingNorm: number
  readonly updates: number
}

/** Undefined without a Nodes guarantee. Otherwise, resolves once the key is durable. */
export async function prepareNoise(
  { plan }: Campaign,
  round: Round,
  createKey = newNoiseKey,
): Promise<RoundNoise | undefined> {
  const guarantee = getNodesGuarantee(plan)
  if (!guarantee) return undefined
  const clippingNorm = getClippingNorm(plan, round.attempt)
  if (clippingNorm === undefined || !round.commit || round.number > guarantee.maxRounds)
    throw new Error(`the guarantee does not cover round ${round.number}`)
  return {
    key: await loadOrCreateNoiseKey(round, createKey),
    multipliers: splitNodesNoise(guarantee.noiseMultiplier),
    clippingNorm,
    updates: round.commit.updates.length,
  }
}

/** Local parameters are the same constant for every fleet, so they get no noise and keep their initial values. */
export function noiseSums(
  { key, multipliers, clippingNorm, updates }: RoundNoise,
  { trainableCount: dimension, localRanges }: Pick<StartRecord, 'trainableCount' | 'localRanges'>,
): NonNullable<MergeOptions['perturb']> {
  // Each update has weight 1 and a norm of at most C. Rounding a zone's or group's sum of up to n updates to float32
  // moves it by at most 2⁻²⁴·n·C, for each of two neighbors; twice that also covers all float64 rounding.
  const sensitivity = clippingNorm * (1 + 2 ** -22 * updates)
  const options = { key, purpose: 'updates', sensitivity, noiseMultiplier: multipliers.update, dimension }
  return (sums, first) => {
    addNoise(sums, options, first)
    for (const { start, end } of localRanges)
      sums.fill(0, Math.max(0, start - first), Math.max(0, end - first))
  }
}

/** Moves an adaptive norm toward its quantile of the round's updates. */
export function adaptClipping(
  plan: ProtectedPlan,
  { attempt, commit }: Pick<Round, 'attempt' | 'commit'>,
  noise: RoundNoise | undefined,
): Pick<ResultRecord, 'nextClippingNorm'> {
  const { clipping } = getProtection(plan)
  const limit = getClippingNorm(plan, attempt)
  if (clipping?.type !== 'Adaptive' || limit === undefined || !commit) return {}
  const { length } = commit.updates
  const within = commit.updates.filter(({ norm = Infinity }) => norm <= limit).length
  // Each node adds +½ or −½, and nothing is 0: the sensitivity is ½.
  const centered = Float64Array.of(within - length / 2)
  if (noise) {
    const { key, multipliers } = noise
    addNoise(centered, {
      key,
      purpose: 'count',
      sensitivity: 0.5,
      noiseMultiplier: multipliers.count,
      dimension: 1,
    })
  }
  return { nextClippingNorm: adaptNorm(limit, 0.5 + (centered[0] as number) / length, clipping.quantile) }
}
