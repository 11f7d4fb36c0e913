import { MAX_RANK } from './container.ts'
import { EXACT, type Matrix } from '../layout.ts'
import { approximate, fillProduct, type LowRank } from './low-rank.ts'

/** Caps the rank so that the matrix has at least this many elements per factor entry. */
const MIN_ELEMENTS_PER_FACTOR = 24
/** Estimated encoded size of a factor entry, in bits. */
const BITS_PER_FACTOR = 10

/** Returns an approximation only if the bits saved on the residual exceed the bits spent on the factors. */
export function chooseLowRank(matrix: Matrix, values: Float32Array, maxRank: number): LowRank | undefined {
  const { rows, columns, length } = matrix
  const factors = rows + columns
  const rank = Math.min(maxRank, MAX_RANK, Math.floor(length / factors / MIN_ELEMENTS_PER_FACTOR))
  if (rows === 1 || rank === 0 || matrix.group === EXACT) return undefined
  const lowRank = approximate(matrix, values, rank)
  const [all, left] = computeEnergies(matrix, values, lowRank)
  const savedBits = left > 0 ? 0.5 * Math.log2(all / left) * length : 0
  return savedBits > rank * factors * BITS_PER_FACTOR ? lowRank : undefined
}

function computeEnergies(matrix: Matrix, values: Float32Array, lowRank: LowRank): [number, number] {
  const predicted = new Float64Array(matrix.columns)
  let all = 0
  let left = 0
  for (let from = 0; from < matrix.length; from += matrix.columns) {
    fillProduct(lowRank, matrix.columns, from, predicted)
    for (let i = 0; i < predicted.length; i++) {
      const value = values[matrix.offset + from + i] as number
      all += value ** 2
      left += (value - (predicted[i] as number)) ** 2
    }
  }
  return [all, left]
}
