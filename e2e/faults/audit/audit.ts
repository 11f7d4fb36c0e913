// Tries to tell two neighboring fleets apart from what a Nodes merge releases. The observer knows all other updates and
// applies the best test for Gaussian noise, a threshold. Thresholds are fixed beforehand, and every figure is a lower
// bound at 99.9 % confidence. An audit can refute a claim; it cannot prove one.
import { deepStrictEqual } from 'node:assert'
import { createHash } from 'node:crypto'
import { calibrateNodes, type Target } from '#federation/privacy/calibration.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import { CommittedRound, type MergedRound, type NodeUpdate } from './committed-round.ts'

export interface AuditSettings extends Omit<Target, 'maxRounds'> {
  /** For both fleets together. */
  readonly merges: number
  /** The hub adds this share of the noise that the claim needs. */
  readonly noiseShare: number
  readonly seed: number
}

export interface Findings {
  /** No assumption about the noise's distribution. The claim holds only if this is at most its epsilon. */
  readonly epsilon: number
  /** The distance between the fleets' parameters in deviations, divided by what the accountant assumes. At most 1. */
  readonly parameters: number
  /** The same for the next clipping norm. */
  readonly clippingNorm: number
}

const NORM = 0.5
const DIRECTION = [0.5, -0.5, 0.5, -0.5]
const OTHERS: readonly NodeUpdate[] = [{ values: Float32Array.of(3, 3, 3, 3), samples: 7 }]
const NOTHING: NodeUpdate = { values: new Float32Array(4), samples: 1 }
/** As far from nothing as a node can get: only clipping and equal weights hold it back. */
const CANARY: NodeUpdate = { values: Float32Array.from(DIRECTION, (value) => 1e6 * value), samples: 1e9 }

/** One-sided, for 0.05 % on each of two rates. */
const CONFIDENCE_DEVIATIONS = 3.3
/** Far enough out that the ratio of the tails is large, and near enough that both are still observed. */
const TAIL_DEVIATIONS = 2.4

export async function audit(settings: AuditSettings): Promise<Findings> {
  const { epsilon, delta, noiseShare } = settings
  const calibration = calibrateNodes({ epsilon, delta, maxRounds: 1 })
  if (!calibration.reachable) throw new RangeError(`epsilon ${epsilon} cannot be reached`)
  const { noiseMultiplier } = calibration.mechanism
  const protection: Protection = {
    clipping: { type: 'Adaptive', initialNorm: NORM, quantile: 0.5 },
    guarantee: {
      type: 'Nodes',
      dataset: 'audit',
      epsilon,
      delta,
      maxRounds: 1,
      metric: { name: 'accuracy', maximum: 1 },
      noiseMultiplier: noiseShare * noiseMultiplier,
    },
  }
  const absent = await sample(protection, NOTHING, settings)
  const present = await sample(protection, CANARY, settings)
  const test = (isSuspect: (merged: MergedRound) => boolean) => ({
    falsePositives: boundRate(absent.filter(isSuspect).length, absent.length, 1),
    truePositives: boundRate(present.filter(isSuspect).length, present.length, -1),
  })
  const measureDistance = (isSuspect: (merged: MergedRound) => boolean): number => {
    const { truePositives, falsePositives } = test(isSuspect)
    return Math.max(0, toDeviations(truePositives) - toDeviations(falsePositives)) * noiseMultiplier
  }
  const tail = test((merged) => score(merged) > TAIL_DEVIATIONS * noiseShare * noiseMultiplier)
  return {
    epsilon: Math.log(Math.max(1, (tail.truePositives - delta) / tail.falsePositives)),
    parameters: measureDistance((merged) => score(merged) > 0.5),
    // A node cannot send nothing to the count: it adds +½ or −½. So these fleets are two neighbors apart, and the
    // accountant assumes 2 · ¼ of a round's distance. The threshold lies between shares of 0 and ½.
    clippingNorm:
      2 * measureDistance(({ nextClippingNorm = 0 }) => nextClippingNorm > NORM * Math.exp(0.125)),
  }
}

/** One merge in every hundredth of the run is repeated from the files, as a hub does it, and must have the same bits. */
async function sample(
  protection: Protection,
  node: NodeUpdate,
  settings: AuditSettings,
): Promise<MergedRound[]> {
  const previous = { parameters: new Float32Array(DIRECTION.length), nextClippingNorm: undefined }
  await using round = await CommittedRound.create({ protection, previous, updates: [...OTHERS, node] })
  const merge = await round.load()
  const results: MergedRound[] = []
  for (let index = 0; index < settings.merges / 2; index++) {
    const key = createHash('sha256').update(`${settings.seed} ${node.samples} ${index}`).digest()
    const merged = await merge(key)
    if (index % (settings.merges / 100) === 0) deepStrictEqual(await round.merge(key), merged)
    results.push(merged)
  }
  return results
}

/** The sum's extent along the canary, in clipping norms. The other updates are orthogonal to it. */
function score({ parameters }: MergedRound): number {
  const extent = DIRECTION.reduce((sum, value, index) => sum + value * (parameters[index] ?? NaN), 0)
  return (extent * (OTHERS.length + 1)) / NORM
}

/** Wilson's upper (1) or lower (-1) confidence bound. */
function boundRate(hits: number, trials: number, side: 1 | -1): number {
  const squared = CONFIDENCE_DEVIATIONS ** 2
  const spread = CONFIDENCE_DEVIATIONS * Math.sqrt((hits * (trials - hits)) / trials + squared / 4)
  return (hits + squared / 2 + side * spread) / (trials + squared)
}

/** The standard normal quantile, by integrating the density. */
function toDeviations(probability: number): number {
  const step = 1e-4
  let x = -8
  for (let below = 0; below < probability && x < 8; x += step)
    below += (step * Math.exp(-((x + step / 2) ** 2) / 2)) / Math.sqrt(2 * Math.PI)
  return x
}
