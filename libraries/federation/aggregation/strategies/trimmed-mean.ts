// Coordinate-wise trimmed mean (Yin et al., ICML 2018, Option II): drops the `trimmed` largest and smallest values and
// averages the rest, ignoring sample counts. Flower trims a fraction β of n updates, which equals trimmed = ⌊β·n⌋.
import { forAllParameters, ruleDefaults } from './mean.ts'
import type { CombineInput, MergingRule } from '../strategy.ts'

export function trimmedMean({ trimmed }: { readonly trimmed: number }): MergingRule {
  return {
    ...ruleDefaults,
    combine: ({ updates }: CombineInput) =>
      forAllParameters({
        how: 'SortedMean',
        members: [...updates.keys()],
        lo: trimmed,
        hi: updates.length - trimmed,
      }),
  }
}
