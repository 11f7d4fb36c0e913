// Nearest-neighbor mixing (Allouah et al., "Fixing by Mixing", AISTATS 2023) replaces each update with the mean of its
// n − f nearest updates, itself included. Norms are then clipped to `maximumNorm` or, if it is unset, the ⌊2f(n−f)/n⌋
// largest are clipped to the next largest (Allouah et al., "Adaptive Gradient Clipping for Robust Federated Learning",
// ICLR 2025). The result is the unweighted mean. Each step is linear or needs only the Gram matrix, so each update is
// read only twice. Equivalent to ByzFL's NNM, Clipping, ARC and Average.
import { forAllParameters, ruleDefaults } from './mean.ts'
import { nearestGroups, squaredDistances } from './neighbors.ts'
import type { CombineInput, MergingRule } from '../strategy.ts'

export function normClipping({
  byzantine,
  maximumNorm,
}: {
  readonly byzantine: number
  readonly maximumNorm?: number | undefined
}): MergingRule {
  return {
    ...ruleDefaults,
    geometry: 'Pairs',
    combine: ({ updates, geometry }: CombineInput) => {
      const n = updates.length
      const groups = nearestGroups(squaredDistances(geometry, n), n, n - byzantine - 1)
      const norms = groups.map((group) => normOfMean(group, geometry, n))
      const limit = maximumNorm ?? adaptiveLimit(norms, byzantine)
      const weights = new Float64Array(n)
      for (const [i, group] of groups.entries()) {
        const norm = norms[i] as number
        const factor = norm > limit ? limit / norm : 1
        for (const member of group) weights[member] = (weights[member] as number) + factor
      }
      return forAllParameters({ how: 'WeightedSum', weights, divisor: n * (n - byzantine) })
    },
  }
}

/** ‖Σ x‖ / k from the Gram matrix: the diagonal plus twice the off-diagonal triangle. */
function normOfMean(group: Int32Array, gram: Float64Array, n: number): number {
  let squares = 0
  let products = 0
  for (let at = 0; at < group.length; at++) {
    const row = (group[at] as number) * n
    squares += gram[row + (group[at] as number)] as number
    for (let other = 0; other < at; other++) products += gram[row + (group[other] as number)] as number
  }
  return Math.sqrt(Math.max(0, squares + 2 * products)) / group.length
}

/** Drops the ⌊2f(n−f)/n⌋ largest norms and returns the largest remaining norm. */
function adaptiveLimit(norms: readonly number[], byzantine: number): number {
  const n = norms.length
  const clipped = Math.floor((2 * byzantine * (n - byzantine)) / n)
  return norms.toSorted((a, b) => a - b)[n - clipped - 1] as number
}
