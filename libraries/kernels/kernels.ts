// Numeric kernels for aggregation and training. All implementations are bit-identical: each function specifies its summation order,
// sums are float64, products are rounded before they are added, and no sum starts at −0. Every implementation must pass
// the conformance tests in kernels.case.ts. All inputs are finite.
import type { ElementwiseProgram } from './elementwise.ts'
import type { NoiseGrid, OpenSum } from './noise.ts'

/** Block size of `addGram`. Slices must start at a block boundary, so that slicing does not change the result. */
export const GRAM_BLOCK = 1024
/** Number of partial sums per `addGram` block. Value i is added to partial sum i mod 8. */
export const GRAM_LANES = 8

export interface Kernels {
  /** `sums[i] += weights[k] · updates[k][i]`, in ascending k. Each update is at least as long as `sums`. */
  accumulate(sums: Float64Array, updates: readonly Float32Array[], weights: Float64Array): void
  /**
   * `gram[k·n + l] += Σ_i updates[k][i] · updates[l][i]` for all pairs k, l of the n updates. Within each block of
   * GRAM_BLOCK values, the products (exact in float64) are accumulated in order into GRAM_LANES partial sums. These are
   * reduced as ((s0+s4)+(s2+s6)) + ((s1+s5)+(s3+s7)) and then added to the matrix.
   */
  addGram(gram: Float64Array, updates: readonly Float32Array[]): void
  /**
   * Median or trimmed mean: `out[i]` is the mean of positions [lo, hi) of the sorted values `updates[·][i]`. Values are
   * summed in ascending order from +0, divided by their count, and rounded to float32.
   */
  sortedMean(out: Float32Array, updates: readonly Float32Array[], range: SortedRange): void
  /**
   * Second step of Bulyan: `out[i]` is the mean of the `count` values of `updates[·][i]` nearest to their median. For
   * an even n, the median is the mean of the two middle values. Drops the farthest value until `count` remain; a tie
   * drops the larger value. Sums the rest in ascending order from +0.
   */
  meanAroundMedian(out: Float32Array, updates: readonly Float32Array[], count: number): void
  /**
   * `lanes[(position + i) mod 8] += values[i]²`, in ascending i. `bytes` holds complete little-endian float32 values
   * and need not be aligned. To process a vector in chunks, pass the index of the chunk's first value as `position`. A
   * non-finite value makes its lane non-finite.
   */
  addSquares(lanes: Float64Array, bytes: Uint8Array, position: number): void
  /**
   * Runs a program (elementwise.ts) over the vectors in place. The vectors must have equal length and must not overlap.
   * Infinity and NaN propagate. The result does not depend on the number of threads.
   */
  runElementwise(
    program: ElementwiseProgram,
    scalars: Float32Array,
    vectors: readonly Float32Array[],
    threads: number,
  ): void
  /** `out[i] = base[i] + sums[i] / divisor` in float64, rounded to float32. Inputs are at least as long as `out`. */
  addMean(out: Float32Array, base: Float32Array, mean: WeightedMean): void
  /**
   * `values[i] = (sums[i] + values[i] + noise) / divisor`, and `sums[i] = 0`. The sum and the Gaussian noise are each
   * rounded to the grid before they are added (noise.ts). `random` has BYTES_PER_PAIR bytes for each pair of values,
   * also for a last single one. Returns false if a sum is not finite or exceeds 2⁵² steps: the values are then unusable.
   */
  takeNoisyMean(sum: OpenSum, random: Uint8Array, grid: NoiseGrid): boolean
  /**
   * Like `accumulate`, but native code reads the float32 values from open files, starting at byte `offset`. `buffer` is
   * scratch space at least as long as `sums`. A larger buffer fits several files per batch. Rejects if a file is too
   * short. Do not touch the arrays or the files until the promise settles.
   */
  accumulateFiles?(sums: Float64Array, files: WeightedFiles, buffer: Float32Array): Promise<void>
  /**
   * Fills `rows` with one equal-length row per file, read from byte `offset`. Rejects if a file is too short. Do not
   * touch the arrays or the files until the promise settles.
   */
  readFiles?(rows: Float32Array, descriptors: Int32Array, offset: number): Promise<void>
  /**
   * Decodes blocks of an Int8 or Int4 update (federation/codecs) into `into`. Resolves to false if the encoding is
   * invalid or a value is not finite. Do not touch the arrays until the promise settles.
   */
  decodeValues?(into: Float32Array, update: CodedUpdate, blocks: CodedBlocks): Promise<boolean>
  /** Decodes one block of integers that share a magnitude class. `bytes` needs SPARE_BYTES of padding. */
  decodeIntegers?(
    into: Int32Array,
    frequencies: Uint16Array,
    level: number,
    bytes: Uint8Array,
  ): Promise<boolean>
}

/** Parameters for dequantizing an update. Untrusted: the fields may be inconsistent with each other. */
export interface CodedUpdate {
  /** Frequency of each token in each table. */
  readonly frequencies: Uint16Array
  /**
   * Seven numbers per matrix, in value order: offset, rows, columns, rank of the low-rank part, quantization step,
   * offset into `levels`, offset into `factors`. A rank of -1 means unquantized: the last offset is into `exact`.
   */
  readonly matrices: Float64Array
  /** Per matrix: the row levels, then the column levels if there is more than one row. */
  readonly levels: Int8Array
  /** Per matrix: the left factor in row-major order, then the transposed right factor. */
  readonly factors: Float32Array
  readonly exact: Float32Array
  readonly seed: number
}

export interface CodedBlocks {
  /** Consecutive blocks, followed by SPARE_BYTES of padding. */
  readonly bytes: Uint8Array
  /** End offset of each block. */
  readonly ends: Float64Array
  /** Index of the first value. Must be at a block boundary. */
  readonly start: number
}

/** Kernels may read this many bytes past the end of a block. The content of this padding is irrelevant. */
export const SPARE_BYTES = 512

export interface WeightedMean {
  readonly sums: Float64Array
  readonly divisor: number
}

/** Open files that hold float32 values from byte `offset`, with one weight per file. */
export interface WeightedFiles {
  readonly descriptors: Int32Array
  readonly weights: Float64Array
  readonly offset: number
}

/** Reduces the eight partial sums in the order that all implementations must use. */
export function sumLanes(lanes: Float64Array): number {
  const [s0, s1, s2, s3, s4, s5, s6, s7] = lanes as unknown as EightNumbers
  return s0 + s4 + (s2 + s6) + (s1 + s5 + (s3 + s7))
}

/** Float32 squares cannot overflow a float64 sum, so a finite sum means that all values are finite. */
export function areFinite(kernels: Pick<Kernels, 'addSquares'>, bytes: Uint8Array): boolean {
  const lanes = new Float64Array(GRAM_LANES)
  kernels.addSquares(lanes, bytes, 0)
  return lanes.every(Number.isFinite)
}

type EightNumbers = readonly [number, number, number, number, number, number, number, number]

/** Half-open range [lo, hi) of positions in a sorted list. */
export interface SortedRange {
  readonly lo: number
  readonly hi: number
}

/** The positions whose mean is the median of `n` values. */
export function medianRange(n: number): SortedRange {
  return { lo: Math.floor((n - 1) / 2), hi: Math.floor(n / 2) + 1 }
}
