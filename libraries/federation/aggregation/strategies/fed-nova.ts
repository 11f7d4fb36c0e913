// FedNova (Wang et al., NeurIPS 2020) normalizes each update by its number of local steps τ:
// x ← x + (Σ pᵢτᵢ)·Σ pᵢΔᵢ/τᵢ, where pᵢ = samples/total.
// This is the paper's rule for local SGD, where ‖a‖₁ = τ, and the usual approximation for other local optimizers.
import { sumBy } from '#util/sum.ts'
import { meanBySamples, ruleDefaults } from './mean.ts'
import type { CombineInput, Combinations, MergingRule, UpdateDescription } from '../strategy.ts'

export function fedNova(): MergingRule {
  return {
    ...ruleDefaults,
    validateUpdate: ({ participant, steps }: UpdateDescription) =>
      steps !== undefined && Number.isSafeInteger(steps) && steps > 0
        ? undefined
        : `steps of ${participant} is ${steps}; FedNova requires an integer of at least 1`,
    combine: ({ updates }: CombineInput): Combinations => {
      const running = meanBySamples(updates)
      const total = sumBy(updates, ({ samples }) => samples)
      const steps = sumBy(updates, (update) => update.samples * getSteps(update))
      const weights = Float64Array.from(updates, (update) => update.samples / getSteps(update))
      return {
        trainable: { how: 'WeightedSum', weights, divisor: (total * total) / steps },
        running,
        sections: [],
      }
    },
  }
}

/** The result is at least 1, because `validateUpdate` rejects smaller step counts. */
function getSteps(update: UpdateDescription): number {
  return update.steps ?? 1
}
