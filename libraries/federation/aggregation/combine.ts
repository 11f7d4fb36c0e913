// Combines one slice of the updates in float64. Weighted sums follow the update order and skip zero weights.
import type { Kernels } from '#kernels/kernels.ts'
import type { RowReader } from './row-reader.ts'
import { UPDATES_PER_PASS, type Slice } from './slices.ts'
import type { Combination } from './strategy.ts'

type WeightedSum = Extract<Combination, { how: 'WeightedSum' }>
type Sorted = Exclude<Combination, WeightedSum>

/** The nonzero terms of a weighted sum, stored both as a single list and as one batch per pass. */
interface Terms {
  readonly members: readonly number[]
  readonly weights: Float64Array
  readonly passes: readonly (readonly number[])[]
}

export class Combiner {
  readonly #rows: RowReader
  readonly #kernels: Kernels
  readonly #terms = new Map<WeightedSum, Terms>()
  #sorted = new Float32Array(0)

  constructor(rows: RowReader, kernels: Kernels) {
    this.#rows = rows
    this.#kernels = kernels
  }

  /** Fills `sums`. @returns the divisor, which the caller must apply */
  async combine(combination: Combination, slice: Slice, sums: Float64Array): Promise<number> {
    if (combination.how !== 'WeightedSum') {
      await this.#combineSorted(combination, slice, sums)
      return 1
    }
    sums.fill(0)
    await this.#add(this.#getTerms(combination), slice, sums)
    return combination.divisor
  }

  #getTerms(combination: WeightedSum): Terms {
    const known = this.#terms.get(combination)
    if (known) return known
    const members = [...combination.weights.keys()].filter((k) => combination.weights[k] !== 0)
    const weights = Float64Array.from(members, (k) => combination.weights[k] as number)
    const passes: number[][] = []
    for (let at = 0; at < members.length; at += UPDATES_PER_PASS) {
      passes.push(members.slice(at, at + UPDATES_PER_PASS))
    }
    this.#terms.set(combination, { members, weights, passes })
    return { members, weights, passes }
  }

  async #add({ members, weights, passes }: Terms, slice: Slice, sums: Float64Array): Promise<void> {
    if (members.length === 0) return
    const location = await this.#rows.locate(members)
    if (location.in === 'Memory') {
      this.#kernels.accumulate(sums, await this.#rows.read(members, slice), weights)
    } else if (location.in === 'Files' && this.#kernels.accumulateFiles) {
      const { descriptors } = location
      const offset = location.offset + slice.start * Float32Array.BYTES_PER_ELEMENT
      const buffer = this.#rows.buffer(Math.min(UPDATES_PER_PASS, members.length) * slice.length)
      await this.#kernels.accumulateFiles(sums, { descriptors, weights, offset }, buffer)
    } else {
      for (const [turn, pass] of passes.entries()) {
        const first = turn * UPDATES_PER_PASS
        const values = await this.#rows.read(pass, slice)
        this.#kernels.accumulate(sums, values, weights.subarray(first, first + pass.length))
      }
    }
  }

  async #combineSorted(combination: Sorted, slice: Slice, into: Float64Array): Promise<void> {
    const values = await this.#rows.read(combination.members, slice)
    if (this.#sorted.length < slice.length) this.#sorted = new Float32Array(slice.length)
    const out = this.#sorted.subarray(0, slice.length)
    if (combination.how === 'SortedMean') this.#kernels.sortedMean(out, values, combination)
    else this.#kernels.meanAroundMedian(out, values, combination.count)
    into.set(out)
  }
}
