// Unweighted coordinate-wise median (Yin et al., ICML 2018, Option I). If n is even, averages the middle two.
import { medianRange } from '#kernels/kernels.ts'
import { forAllParameters, ruleDefaults } from './mean.ts'
import type { CombineInput, MergingRule } from '../strategy.ts'

export function median(): MergingRule {
  return {
    ...ruleDefaults,
    combine: ({ updates }: CombineInput) =>
      forAllParameters({ how: 'SortedMean', members: [...updates.keys()], ...medianRange(updates.length) }),
  }
}
