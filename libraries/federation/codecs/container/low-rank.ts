// Low-rank approximation by subspace iteration, as in PowerSGD (Vogels, Karimireddy, Jaggi 2019). An update is a sum of
// a few outer products, so a low rank captures most of it and the residual is cheaper to encode. Factors are quantized
// and multiplied in float64 in a fixed order, so encoder and decoder get identical bits.
import type { Matrix } from '../layout.ts'

/** Factor columns are quantized with this many steps per standard deviation. */
export const STEPS_PER_STDDEV = 128
const PASSES = 2

/** rows × columns ≈ left (rows × rank) · right (rank × columns), both row-major. */
export interface Product {
  readonly rank: number
  readonly left: Float32Array
  readonly right: Float32Array
}

/** A quantized `length` × `rank` matrix: integers with one scale per column. */
interface Factor {
  readonly scales: Float32Array
  readonly integers: Int32Array
}

/** A product together with its quantized factors. The right factor is stored as columns × rank. */
export interface LowRank extends Product {
  readonly factors: readonly [Factor, Factor]
}

/** Approximates the matrix in PASSES iterations and quantizes the factors for transmission. */
export function approximate(matrix: Matrix, values: Float32Array, rank: number): LowRank {
  const { rows, columns } = matrix
  const elements = values.subarray(matrix.offset, matrix.offset + matrix.length)
  let right = startingVectors(columns, rank)
  let left = new Float64Array(rows * rank)
  for (let pass = 0; pass < PASSES; pass++) {
    if (pass > 0) orthonormalize(right, rank)
    left = multiply(elements, right, { rows, columns, rank })
    orthonormalize(left, rank)
    right = multiplyTransposed(elements, left, { rows, columns, rank })
  }
  const factors = [quantizeFactor(left, rank), quantizeFactor(right, rank)] as const
  return { ...dequantizeFactors(factors, new Float32Array((rows + columns) * rank)), factors }
}

/** Dequantizes the factors into `into`, left factor first. */
export function dequantizeFactors([left, right]: LowRank['factors'], into: Float32Array): Product {
  const rank = left.scales.length
  const rows = left.integers.length
  for (let i = 0; i < rows; i++) into[i] = (left.integers[i] as number) * (left.scales[i % rank] as number)
  const columns = right.integers.length / rank
  for (let k = 0; k < rank; k++) {
    const scale = right.scales[k] as number
    const row = into.subarray(rows + k * columns, rows + (k + 1) * columns)
    for (let i = 0; i < columns; i++) row[i] = (right.integers[i * rank + k] as number) * scale
  }
  return { rank, left: into.subarray(0, rows), right: into.subarray(rows) }
}

/** Writes elements [from, from + into.length) of the product. */
export function fillProduct(product: Product, columns: number, from: number, into: Float64Array): void {
  const { rank, left, right } = product
  into.fill(0)
  let row = Math.floor(from / columns)
  let column = from - row * columns
  for (let done = 0; done < into.length; row++, column = 0) {
    const sums = into.subarray(done, done + columns - column)
    for (let k = 0; k < rank; k++) {
      const factor = left[row * rank + k] as number
      const at = k * columns + column
      for (let i = 0; i < sums.length; i++) sums[i] = (sums[i] as number) + factor * (right[at + i] as number)
    }
    done += sums.length
  }
}

interface Sizes {
  readonly rows: number
  readonly columns: number
  readonly rank: number
}

function multiply(
  elements: Float32Array,
  right: Float64Array,
  { rows, columns, rank }: Sizes,
): Float64Array<ArrayBuffer> {
  const left = new Float64Array(rows * rank)
  const sums = new Float64Array(rank)
  for (let row = 0, i = 0; row < rows; row++) {
    sums.fill(0)
    for (let column = 0, r = 0; column < columns; column++, i++) {
      const element = elements[i] as number
      for (let k = 0; k < rank; k++, r++) sums[k] = (sums[k] as number) + element * (right[r] as number)
    }
    left.set(sums, row * rank)
  }
  return left
}

function multiplyTransposed(
  elements: Float32Array,
  left: Float64Array,
  { rows, columns, rank }: Sizes,
): Float64Array<ArrayBuffer> {
  const right = new Float64Array(columns * rank)
  for (let row = 0, i = 0; row < rows; row++) {
    const own = left.subarray(row * rank, (row + 1) * rank)
    for (let column = 0, r = 0; column < columns; column++, i++) {
      const element = elements[i] as number
      for (let k = 0; k < rank; k++, r++) right[r] = (right[r] as number) + element * (own[k] as number)
    }
  }
  return right
}

/** Gram-Schmidt on the columns. Linearly dependent columns become 0. */
function orthonormalize(vectors: Float64Array, rank: number): void {
  for (let k = 0; k < rank; k++) {
    const before = dot(vectors, rank, k, k)
    for (let other = 0; other < k; other++) {
      const share = dot(vectors, rank, k, other)
      for (let i = 0; i < vectors.length; i += rank) {
        vectors[i + k] = (vectors[i + k] as number) - share * (vectors[i + other] as number)
      }
    }
    const after = dot(vectors, rank, k, k)
    const factor = after > before * 1e-20 ? 1 / Math.sqrt(after) : 0
    for (let i = k; i < vectors.length; i += rank) vectors[i] = (vectors[i] as number) * factor
  }
}

function dot(vectors: Float64Array, rank: number, a: number, b: number): number {
  let sum = 0
  for (let i = 0; i < vectors.length; i += rank)
    sum += (vectors[i + a] as number) * (vectors[i + b] as number)
  return sum
}

/** Returns fixed pseudo-random vectors, so encoding is deterministic. Weights are rarely orthogonal to them. */
function startingVectors(length: number, rank: number): Float64Array<ArrayBuffer> {
  let state = 1
  return Float64Array.from({ length: length * rank }, () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) | 0
    return state / 2 ** 31
  })
}

function quantizeFactor(factor: Float64Array, rank: number): Factor {
  const squares = new Float64Array(rank)
  for (let i = 0; i < factor.length; i++) {
    squares[i % rank] = (squares[i % rank] as number) + (factor[i] as number) ** 2
  }
  const scales = Float32Array.from(
    squares,
    (sum) => Math.sqrt((sum * rank) / factor.length) / STEPS_PER_STDDEV,
  )
  const integers = Int32Array.from(factor, (value, i) => {
    const scale = scales[i % rank] as number
    return scale > 0 ? Math.round(value / scale) : 0
  })
  return { scales, integers }
}
