// Coordinate-wise median (Yin et al., ICML 2018, Option I). For an even number of updates it averages the two middle
// values. As in the paper, sample counts are ignored.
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
