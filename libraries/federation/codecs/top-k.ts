// Selects each group's k largest magnitudes without sorting. Float magnitudes have the same order as their bit
// patterns, so two histograms (of the upper and lower 16 bits) give the exact threshold.
import { concat } from '#util/typed-arrays.ts'
import { sumBy } from '#util/sum.ts'
import type { Layout } from './layout.ts'

const HALF = 1 << 16

/**
 * Selects the largest `fraction` of each group's values (rounded up, at least 1) and returns their indices in ascending
 * order. Ties go to the lower index. Zeros and EXACT tensors are never selected.
 */
export function selectTopK(values: Float32Array, layout: Layout, fraction: number): Uint32Array {
  const bits = new Int32Array(values.buffer, values.byteOffset, values.length)
  const positions: Uint32Array[] = []
  for (let group = 0; group < layout.groups; group++) {
    const matrices = layout.matrices.filter((matrix) => matrix.group === group)
    const length = sumBy(matrices, (matrix) => matrix.length)
    positions.push(selectInGroup(bits, matrices, Math.max(1, Math.ceil(length * fraction))))
  }
  return concat(positions, (length) => new Uint32Array(length)).sort()
}

function selectInGroup(bits: Int32Array, matrices: Layout['matrices'], count: number): Uint32Array {
  const upper = findThreshold(bits, matrices, { wanted: count, keyOf: (size) => size >>> 16 })
  const lower = findThreshold(bits, matrices, {
    wanted: count - upper.above,
    keyOf: (size) => (size >>> 16 === upper.key ? size & (HALF - 1) : -1),
  })
  const limit = upper.key * HALF + lower.key
  let equal = count - upper.above - lower.above
  const found: number[] = []
  for (const { offset, length } of matrices) {
    for (let i = offset; i < offset + length; i++) {
      const size = (bits[i] as number) & 0x7fff_ffff
      if (size === 0 || size < limit || (size === limit && equal-- <= 0)) continue
      found.push(i)
    }
  }
  return Uint32Array.from(found)
}

interface Threshold {
  readonly wanted: number
  /** Maps a magnitude's bits to a histogram bucket, or to -1 to skip it. */
  readonly keyOf: (size: number) => number
}

/** Finds the largest key that at least `wanted` values reach. Also counts the values that exceed that key. */
function findThreshold(
  bits: Int32Array,
  matrices: Layout['matrices'],
  { wanted, keyOf }: Threshold,
): { key: number; above: number } {
  const histogram = new Uint32Array(HALF)
  for (const { offset, length } of matrices) {
    for (let i = offset; i < offset + length; i++) {
      const key = keyOf((bits[i] as number) & 0x7fff_ffff)
      if (key >= 0) histogram[key] = (histogram[key] as number) + 1
    }
  }
  let above = 0
  for (let key = HALF - 1; key > 0; key--) {
    const own = histogram[key] as number
    if (above + own >= wanted) return { key, above }
    above += own
  }
  return { key: 0, above }
}
