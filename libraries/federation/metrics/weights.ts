// Sample weights in a node's statistics: how they hide single rows, and how they travel.
import { sum } from '#util/sum.ts'
import { readDense, toDense, type Vectors } from './statistics/statistic.ts'

/** Edge controllers of 0.3.0 accept only integer counts under the plain names, but relay vectors with other names. */
const WEIGHTED = 'weighted.'

/**
 * Replaces each weight with the mean of at least `minimum` rows that are next to it in order of weight. Otherwise a
 * count that covers one row would be its weight, and a mean with one very heavy row would be that row's label. The
 * total stays the same, and so do all weights if each occurs at least `minimum` times.
 */
export function blurWeights(weights: Float32Array, minimum: number): Float32Array {
  if (minimum <= 1) return weights
  const at = (row: number | undefined): number => weights[row ?? -1] ?? NaN
  const order = Uint32Array.from(weights.keys()).sort((one, other) => at(other) - at(one) || one - other)
  const blurred = new Float32Array(weights.length)
  for (let start = 0; start < order.length;) {
    let end = start + minimum
    while (at(order[end]) === at(order[start])) end += 1
    if (order.length - end < minimum) end = order.length
    const group = order.subarray(start, end)
    const mean = sum(Array.from(group, at)) / group.length
    for (const row of group) blurred[row] = mean
    start = end
  }
  return blurred
}

/** No share of the weight, such as an accuracy, can change by more than the share that has moved to other rows. */
const MAX_MOVED_SHARE = 0.1

/** Whether blurring has moved so much weight that the metrics may be far from the exact ones. */
export function isRough(weights: Float32Array, blurred: Float32Array): boolean {
  const moved = sum(weights.map((weight, row) => Math.max(0, weight - (blurred[row] ?? 0))))
  return moved > MAX_MOVED_SHARE * sum(weights)
}

export interface Weighting {
  /** Undefined for a node without weights, and NaN if it is malformed. */
  readonly meanWeight?: number | undefined
  /** See `isRough`. */
  readonly hasRoughWeights?: boolean | undefined
}

/** Marks vectors whose counts are sums of weights. */
export function markWeighted(vectors: Vectors, meanWeight: number, hasRoughWeights = false): Vectors {
  const marked = Object.entries(vectors).map(([name, vector]) => [WEIGHTED + name, vector] as const)
  return {
    ...Object.fromEntries(marked),
    meanWeight: toDense([meanWeight]),
    ...(hasRoughWeights && { roughWeights: toDense([1]) }),
  }
}

/** Undoes `markWeighted`. */
export function readWeighted(vectors: Vectors): { vectors: Vectors } & Weighting {
  if (!('meanWeight' in vectors)) return { vectors }
  const plain = Object.entries(vectors).map(
    ([name, vector]) => [name.startsWith(WEIGHTED) ? name.slice(WEIGHTED.length) : name, vector] as const,
  )
  return {
    vectors: Object.fromEntries(plain),
    meanWeight: readDense(vectors['meanWeight'])[0] ?? NaN,
    hasRoughWeights: 'roughWeights' in vectors,
  }
}
