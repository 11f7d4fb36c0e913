import type { Combination, Combinations, MergingRule, ServerSlice, UpdateDescription } from '../strategy.ts'

export const ruleDefaults = {
  sections: [],
  needsInitialLoss: false,
  geometry: 'None',
  serverState: [],
  validateUpdate: () => undefined,
} as const satisfies Omit<MergingRule, 'combine'>

/** FedBuff's s(τ): the weight multiplier for an update that is `staleness` merges old. */
export function stalenessDiscount(staleness: number): number {
  return 1 / Math.sqrt(1 + staleness)
}

/** Dividing last keeps the mean of identical updates exact. As in FedBuff, discounts shrink the server step. */
export function meanBySamples(updates: readonly UpdateDescription[]): Combination {
  const weights = Float64Array.from(updates, ({ samples, discount = 1 }) => samples * discount)
  const divisor = updates.reduce((sum, { samples }) => sum + samples, 0)
  if (!(divisor > 0)) {
    throw new RangeError(`the updates have ${divisor} samples in total; a weighted mean needs at least 1`)
  }
  return { how: 'WeightedSum', weights, divisor }
}

export function equalMean(count: number): Combination {
  return { how: 'WeightedSum', weights: new Float64Array(count).fill(1), divisor: count }
}

/** Unweighted mean of `members`, out of `count` updates in total. */
export function subsetMean(members: readonly number[], count: number): Combination {
  const weights = new Float64Array(count)
  for (const member of members) weights[member] = 1
  return { how: 'WeightedSum', weights, divisor: members.length }
}

/** Applies one combination to both trainable values and running state, with no extra sections. */
export function forAllParameters(combination: Combination): Combinations {
  return { trainable: combination, running: combination, sections: [] }
}

export function stepBy(learningRate: number): (slice: ServerSlice) => void {
  return ({ base, aggregate, out }) => {
    for (let i = 0; i < out.length; i++) {
      out[i] = (base[i] as number) + learningRate * (aggregate[i] as number)
    }
  }
}
