// FedDyn (Acar et al., ICLR 2021, Algorithm 1): h ← h − α·(1/m)·ΣΔ and x ← x + mean(Δ) − h/α, for m participants in the
// campaign. As in the paper, sample counts are ignored. The regularizer is part of local training.
import { equalMean, forAllParameters, ruleDefaults } from './mean.ts'
import type { CombineInput, MergingRule, ServerSlice, StepContext } from '../strategy.ts'

export function fedDyn({ alpha }: { readonly alpha: number }): MergingRule {
  return {
    ...ruleDefaults,
    serverState: ['h'],
    combine: ({ updates }: CombineInput) => forAllParameters(equalMean(updates.length)),
    step: ({ base, aggregate, state, out }: ServerSlice, { updates, participants }: StepContext): void => {
      const h = state[0] as Float32Array
      const share = (alpha * updates) / participants
      for (let i = 0; i < out.length; i++) {
        const mean = aggregate[i] as number
        h[i] = (h[i] as number) - share * mean
        out[i] = (base[i] as number) + mean - (h[i] as number) / alpha
      }
    },
  }
}
