// A partial sum is already scaled by its sample count, so its merge weight is divided by that count.
import type { Combination, Combinations } from './strategy.ts'

interface SampleCount {
  readonly samples: number
  /** True if the values are Σ samples · update over a zone and `samples` is the zone's total. */
  readonly summed?: boolean
}

export function adjustForSums(combination: Combination, updates: readonly SampleCount[]): Combination {
  if (combination.how !== 'WeightedSum' || !updates.some(({ summed }) => summed)) return combination
  const weights = combination.weights.map((weight, k) => {
    const { summed, samples } = updates[k] as SampleCount
    return summed ? weight / samples : weight
  })
  return { ...combination, weights }
}

export function adjustAllForSums(
  { trainable, running, sections }: Combinations,
  updates: readonly SampleCount[],
): Combinations {
  const trained = adjustForSums(trainable, updates)
  return {
    trainable: trained,
    // Preserve object identity, because lookups are cached per combination.
    running: running === trainable ? trained : adjustForSums(running, updates),
    sections: sections.map((section) => adjustForSums(section, updates)),
  }
}
