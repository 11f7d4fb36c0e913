// Geometric median (Pillutla, Kakade and Harchaoui, IEEE TSP 2022, Algorithm 2). Smoothed Weiszfeld iteration starts at
// 0 and stops when the relative drop in the sum of distances is below `tolerance`. Every iterate is a weighted mean, so
// the Gram matrix gives the distances and each update is read only twice. Updates have equal weight, as in ByzFL. The
// paper weights by samples, which lets a participant win by claiming many.
import { sum } from '#util/sum.ts'
import { forAllParameters, ruleDefaults } from './mean.ts'
import type { CombineInput, MergingRule } from '../strategy.ts'

/** Lower bound on distances (ν in the paper). */
const SMOOTHING = 1e-6

export function geometricMedian(options: {
  readonly maxIterations: number
  readonly tolerance: number
}): MergingRule {
  return {
    ...ruleDefaults,
    geometry: 'Pairs',
    combine: ({ updates, geometry }: CombineInput) => {
      const weights = weiszfeld(geometry, updates.length, { ...options, smoothing: SMOOTHING })
      return forAllParameters({ how: 'WeightedSum', weights, divisor: sum(weights) })
    },
  }
}

export interface WeiszfeldOptions {
  readonly maxIterations: number
  readonly tolerance: number
  readonly smoothing: number
}

/** Returns the weights that express the geometric median as a weighted mean of the n updates. */
export function weiszfeld(gram: Float64Array, n: number, options: WeiszfeldOptions): Float64Array {
  let weights = new Float64Array(n)
  let before = Infinity
  for (let iteration = 0; iteration < options.maxIterations; iteration++) {
    const distances = distancesTo(weights, gram).map((one) => Math.max(options.smoothing, one))
    const objective = sum(distances)
    if (iteration > 0 && before - objective <= options.tolerance * before) break
    before = objective
    const inverse = distances.map((distance) => 1 / distance)
    const total = sum(inverse)
    weights = inverse.map((one) => one / total)
  }
  return weights
}

/** Distance of each update x to z = Σ w·x: ‖x‖² − 2·x·z + ‖z‖². */
function distancesTo(weights: Float64Array, gram: Float64Array): Float64Array {
  const n = weights.length
  const products = Float64Array.from({ length: n }, (_, k) => {
    let sum = 0
    for (let l = 0; l < n; l++) sum += (gram[k * n + l] as number) * (weights[l] as number)
    return sum
  })
  const squaredNorm = weights.reduce((sum, weight, k) => sum + weight * (products[k] as number), 0)
  return products.map((product, k) =>
    Math.sqrt(Math.max(0, (gram[k * n + k] as number) - 2 * product + squaredNorm)),
  )
}
