// FedBuff (Nguyen et al., AISTATS 2022, Algorithm 1): x ← x + η·(1/K)·Σ s(τ)·Δ over the K buffered updates, where τ is
// an update's staleness in merges and s(τ) = 1/√(1+τ). As in the paper, sample counts are ignored. K is the actual
// number of updates, which equals the buffer size except in a campaign's last merge.
import { stalenessDiscount, forAllParameters, ruleDefaults, stepBy } from './mean.ts'
import type { CombineInput, MergingRule, UpdateDescription } from '../strategy.ts'

export function fedBuff({
  maxStaleness,
  serverLearningRate,
}: {
  readonly maxStaleness: number
  readonly serverLearningRate: number
}): MergingRule {
  return {
    ...ruleDefaults,
    validateUpdate: ({ participant, staleness = 0 }: UpdateDescription) =>
      Number.isSafeInteger(staleness) && staleness >= 0 && staleness <= maxStaleness
        ? undefined
        : `staleness of ${participant} is ${staleness}; it must be an integer from 0 to maxStaleness ${maxStaleness}`,
    combine: ({ updates }: CombineInput) =>
      forAllParameters({
        how: 'WeightedSum',
        weights: Float64Array.from(updates, ({ staleness = 0 }) => stalenessDiscount(staleness)),
        divisor: updates.length,
      }),
    step: stepBy(serverLearningRate),
  }
}
