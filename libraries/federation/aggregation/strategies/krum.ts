// Krum and Multi-Krum (Blanchard et al., NeurIPS 2017). An update's score is the sum of squared distances to its n − f
// − 2 nearest neighbors. Krum picks the lowest-scoring update; Multi-Krum averages the `selected` lowest. Updates have
// equal weight, as in the paper; Flower weights them by claimed samples. ByzFL scores over n − f − 1 neighbors, so its
// Krum(f + 1) equals Krum(f) here.
import { forAllParameters, subsetMean, ruleDefaults } from './mean.ts'
import { squaredDistances } from './neighbors.ts'
import type { CombineInput, MergingRule } from '../strategy.ts'

export function krum({ byzantine }: { readonly byzantine: number }): MergingRule {
  return multiKrum({ byzantine, selected: 1 })
}

export function multiKrum({
  byzantine,
  selected,
}: {
  readonly byzantine: number
  readonly selected: number
}): MergingRule {
  return {
    ...ruleDefaults,
    geometry: 'Pairs',
    combine: ({ updates, geometry }: CombineInput) => {
      const n = updates.length
      const scores = new KrumScores(squaredDistances(geometry, n), byzantine)
      const best = scores.members.toSorted((a, b) => scores.getScore(a) - scores.getScore(b) || a - b)
      return forAllParameters(subsetMean(best.slice(0, selected), n))
    },
  }
}

/** Krum scores for a shrinking set of updates. */
export class KrumScores {
  /** Indices of the remaining updates, ascending. */
  members: number[]
  readonly #byzantine: number
  readonly #distances: Float64Array
  /** Each update's sorted distances to the other members. A removed member leaves an unused slot at the end. */
  readonly #sorted: readonly Float64Array[]
  readonly #scores: Float64Array

  /** @param distances the row-major n × n matrix of squared distances */
  constructor(distances: Float64Array, byzantine: number) {
    const n = Math.sqrt(distances.length)
    this.members = Array.from({ length: n }, (_, k) => k)
    this.#byzantine = byzantine
    this.#distances = distances
    this.#sorted = this.members.map((k) => sortedWithout(distances.subarray(k * n, (k + 1) * n), k))
    this.#scores = new Float64Array(n)
    this.#score()
  }

  /** Sum of squared distances to the n − f − 2 nearest members (at least one, if any remain). */
  getScore(member: number): number {
    return this.#scores[member] as number
  }

  remove(member: number): void {
    this.members.splice(this.members.indexOf(member), 1)
    for (const other of this.members) {
      const sorted = this.#sorted[other] as Float64Array
      const at = sorted.indexOf(this.#distances[other * this.#sorted.length + member] as number)
      sorted.copyWithin(at, at + 1)
    }
    this.#score()
  }

  #score(): void {
    const others = this.members.length - 1
    const count = Math.min(others, Math.max(1, others - this.#byzantine - 1))
    for (const member of this.members) {
      const sorted = this.#sorted[member] as Float64Array
      let score = 0
      for (let at = 0; at < count; at++) score += sorted[at] as number
      this.#scores[member] = score
    }
  }
}

function sortedWithout(row: Float64Array, own: number): Float64Array {
  const others = new Float64Array(row.length - 1)
  others.set(row.subarray(0, own))
  others.set(row.subarray(own + 1), own)
  return others.sort()
}
