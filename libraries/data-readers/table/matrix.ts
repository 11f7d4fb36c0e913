// A growable float32 table. If the row count can be estimated, it uses one oversized block; the OS commits only the
// written pages. Otherwise it concatenates several blocks at the end and frees each block after copying it.
import { setImmediate } from 'node:timers/promises'

import { CHECK_INTERVAL, checkMemory } from './memory.ts'

/** The first block is small, so copying it is cheap once the row count can be estimated. */
const FIRST_BLOCK = 2 ** 14
/** glibc returns a freed block to the OS if the block is larger than 32 MiB. */
const OTHER_BLOCKS = 2 ** 23 + 2 ** 16
/** Headroom for the estimated row count, because later rows may be shorter. */
const MARGIN = 1.25

/** An output block: all features in row-major order, then all labels. Unused columns go to the last slot. */
export interface MatrixBlock {
  readonly values: Float32Array<ArrayBuffer>
  readonly firstLabel: number
  /** Values per row. */
  readonly features: number
  readonly labels: number
  /** Index of the next row to write. */
  row: number
  /** Capacity in rows. */
  readonly rows: number
}

export interface Parts {
  /** rows × features, row-major. */
  readonly features: Float32Array
  /** rows × labels, row-major, in the requested label order. */
  readonly labels: Float32Array
}

export interface Shape {
  /** Values per row. */
  readonly features: number
  readonly labels: number
  readonly maximumRows: number
}

export class Matrix {
  readonly #shape: Shape
  readonly #blocks: MatrixBlock[] = []
  #last: MatrixBlock
  #rowsBefore = 0
  #checkedValues = 0

  constructor(shape: Shape) {
    this.#shape = shape
    this.#last = this.#allocateBlock(this.#getRowCapacity(FIRST_BLOCK))
  }

  get rows(): number {
    return this.#rowsBefore + this.#last.row
  }

  /** Returns the block for the next rows, or undefined at the row limit. `fractionRead` is the file progress. */
  getWriteBlock(fractionRead: number | undefined): MatrixBlock | undefined {
    const { row, rows, features, labels } = this.#last
    const values = this.rows * (features + labels)
    if (values >= this.#checkedValues + CHECK_INTERVAL) {
      this.#checkedValues = values
      checkMemory(0, values / (fractionRead ?? 1))
    }
    if (row < rows) return this.#last
    if (this.rows === this.#shape.maximumRows) return undefined
    if (fractionRead !== undefined && this.#blocks.length === 1)
      this.#enlarge(Math.ceil((rows / fractionRead) * MARGIN))
    else {
      this.#rowsBefore += rows
      this.#last = this.#allocateBlock(this.#getRowCapacity(OTHER_BLOCKS))
    }
    return this.#last
  }

  /** Sums each feature over the rows from `first` on. Missing values count as 0. */
  sumsFrom(first: number): Float64Array {
    const sums = new Float64Array(this.#shape.features)
    let before = 0
    for (const block of this.#blocks) {
      const { features } = this.#getParts(block)
      for (let at = Math.max(0, first - before) * sums.length; at < features.length; at++)
        if (!Number.isNaN(features[at]))
          sums[at % sums.length] = (sums[at % sums.length] as number) + (features[at] as number)
      before += block.row
    }
    return sums
  }

  /** Returns the features and labels. The matrix is unusable afterward. */
  async finish(): Promise<Parts> {
    const [only, ...others] = this.#blocks.map((block) => this.#getParts(block))
    if (only && others.length === 0) return only
    const { features, labels } = this.#shape
    const all = {
      features: new Float32Array(this.rows * features),
      labels: new Float32Array(this.rows * labels),
    }
    let before = 0
    for (const block of this.#blocks) {
      const parts = this.#getParts(block)
      all.features.set(parts.features, before * features)
      all.labels.set(parts.labels, before * labels)
      before += block.row
      block.values.buffer.transfer(0)
      await setImmediate()
    }
    return all
  }

  #enlarge(rows: number): void {
    const small = this.#last
    this.#blocks.length = 0
    this.#last = this.#allocateBlock(Math.min(Math.max(rows, small.row + 1), this.#shape.maximumRows))
    const parts = this.#getParts(small)
    this.#last.values.set(parts.features)
    this.#last.values.set(parts.labels, this.#last.firstLabel)
    this.#last.row = small.row
  }

  #getParts({ values, firstLabel, row }: MatrixBlock): Parts {
    const { features, labels } = this.#shape
    return {
      features: values.subarray(0, row * features),
      labels: values.subarray(firstLabel, firstLabel + row * labels),
    }
  }

  #getRowCapacity(numbers: number): number {
    const { features, labels, maximumRows } = this.#shape
    return Math.min(Math.ceil(numbers / (features + labels)), maximumRows - this.#rowsBefore)
  }

  #allocateBlock(rows: number): MatrixBlock {
    const { features, labels } = this.#shape
    const firstLabel = rows * features
    const values = new Float32Array(firstLabel + rows * labels + 1)
    const block = { values, firstLabel, features, labels, row: 0, rows }
    this.#blocks.push(block)
    return block
  }
}
