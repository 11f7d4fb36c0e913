// Bulyan (El Mhamdi, Guerraoui and Rouault, ICML 2018) selects n − 2f updates by repeated Krum. For each coordinate, it
// takes the unweighted mean of the n − 4f values closest to the median. Selection is iterative, as in the paper and
// flwr.server.strategy.Bulyan. flwr.serverapp.strategy.Bulyan selects all n − 2f at once.
import { KrumScores } from './krum.ts'
import { forAllParameters, ruleDefaults } from './mean.ts'
import { squaredDistances } from './neighbors.ts'
import type { CombineInput, MergingRule } from '../strategy.ts'

export function bulyan({ byzantine }: { readonly byzantine: number }): MergingRule {
  return {
    ...ruleDefaults,
    geometry: 'Pairs',
    combine: ({ updates, geometry }: CombineInput) => {
      const n = updates.length
      const scores = new KrumScores(squaredDistances(geometry, n), byzantine)
      const picked: number[] = []
      while (picked.length < n - 2 * byzantine) {
        const best = scores.members.reduce((a, b) => (scores.getScore(b) < scores.getScore(a) ? b : a))
        picked.push(best)
        scores.remove(best)
      }
      const members = picked.sort((a, b) => a - b)
      return forAllParameters({ how: 'MeanAroundMedian', members, count: n - 4 * byzantine })
    },
  }
}
