// Repeats a campaign's merges in memory and without interruption, given the noise keys that the hub drew.
import { clippingFactor } from '#federation/aggregation/clipping.ts'
import { StrategyConfiguration } from '#federation/aggregation/configuration.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { mergeUpdates, type Sink } from '#federation/aggregation/merge.ts'
import { inMemory } from '#federation/aggregation/reader.ts'
import { adaptClipping, noiseSums } from '#federation/coordinator/merging/private-merge.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import {
  adaptiveClipping,
  NODES_GUARANTEE,
  protectedTraining,
} from '#federation/coordinator/testing/protection.ts'
import { splitNodesNoise } from '#federation/privacy/mechanism.ts'
import { computeDigest } from '#util/digest.ts'

export const NODES = ['a', 'b', 'c']
export const PARAMETERS = 2000

/** FedAdam's two state vectors must survive a crash too. */
const STRATEGY = { type: 'FedAdam' }
const INITIAL_NORM = 50
const GUARANTEE = { ...NODES_GUARANTEE, maxRounds: 10_000 }
export const TRAINING = protectedTraining(
  { ...adaptiveClipping(INITIAL_NORM), guarantee: GUARANTEE },
  { strategy: JSON.stringify(STRATEGY) },
)

/** Small integers, so that the norm is the same in any order of summation. Some exceed the clipping norm. */
export function buildUpdate(node: string, round: number): Float32Array {
  const scale = 1 + NODES.indexOf(node)
  return Float32Array.from({ length: PARAMETERS }, (_, index) => scale * (((index + round) % 3) - 1))
}

export class ReferenceCampaign {
  /** The parameters, then the strategy's state. */
  #vectors = Array.from({ length: 3 }, () => new Float32Array(PARAMETERS))
  #clippingNorm = INITIAL_NORM

  get clippingNorm(): number {
    return this.#clippingNorm
  }

  /** @returns the digest of the merged parameters */
  async merge(round: number, key: Uint8Array): Promise<string> {
    const clippingNorm = this.#clippingNorm
    const noise = {
      key,
      multipliers: splitNodesNoise(GUARANTEE.noiseMultiplier),
      clippingNorm,
      updates: NODES.length,
    }
    const updates = NODES.map((participant) => {
      const values = buildUpdate(participant, round)
      const norm = Math.sqrt(values.reduce((sum, value) => sum + value * value, 0))
      return {
        participant,
        norm,
        samples: 1,
        discount: clippingFactor(norm, clippingNorm),
        open: inMemory(values),
      }
    })
    const [base = inMemory(new Float32Array()), ...state] = this.#vectors.map(inMemory)
    const written = this.#vectors.map((): Buffer[] => [])
    const [write, ...writeState] = written.map(
      (slices): Sink =>
        (bytes) =>
          Promise.resolve(void slices.push(Buffer.from(bytes))),
    ) as [Sink, ...Sink[]]
    await mergeUpdates({
      strategy: createStrategy(StrategyConfiguration.parse(STRATEGY)),
      updates,
      base,
      state,
      write,
      writeState,
      parameterCount: PARAMETERS,
      trainableCount: PARAMETERS,
      context: { round, participants: NODES.length, learningRate: 0.1 },
      perturb: noiseSums(noise, { trainableCount: PARAMETERS, localRanges: [] }),
    })
    this.#vectors = written.map((slices) => new Float32Array(Uint8Array.from(Buffer.concat(slices)).buffer))
    const committed = { attempt: { round, clippingNorm }, commit: { updates } } as unknown as Round
    this.#clippingNorm =
      adaptClipping({ training: TRAINING }, committed, noise).nextClippingNorm ?? Number.NaN
    return computeDigest(Buffer.concat(written[0] ?? []))
  }
}
