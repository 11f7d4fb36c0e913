// Exact sums of a column's values and squares, which are the same for any order of nodes.
import { toFixedPoint, ratio, SCALE_BITS } from './fixed-point.ts'
import type { ColumnSummary } from './summary.ts'

export interface ColumnSums {
  readonly nodes: number
  readonly coarseNodes: number
  readonly count: number
  readonly missing: number
  readonly values: bigint
  readonly squares: bigint
}

export const NO_SUMS: ColumnSums = { nodes: 0, coarseNodes: 0, count: 0, missing: 0, values: 0n, squares: 0n }

export function toSums({ count, mean, squares, missing, coarse }: ColumnSummary): ColumnSums {
  const fixedMean = toFixedPoint(mean)
  const values = BigInt(count) * fixedMean
  return {
    nodes: count > 0 ? 1 : 0,
    coarseNodes: coarse ? 1 : 0,
    count,
    missing,
    values,
    squares: (toFixedPoint(squares) << SCALE_BITS) + values * fixedMean,
  }
}

export function addSums(one: ColumnSums, other: ColumnSums): ColumnSums {
  return {
    nodes: one.nodes + other.nodes,
    coarseNodes: one.coarseNodes + other.coarseNodes,
    count: one.count + other.count,
    missing: one.missing + other.missing,
    values: one.values + other.values,
    squares: one.squares + other.squares,
  }
}

export interface Spread {
  readonly mean: number
  readonly deviation: number
}

export function getSpread({ values, squares, ...sums }: ColumnSums): Spread {
  const count = BigInt(sums.count)
  if (count === 0n) return { mean: 0, deviation: 0 }
  const variance = ratio(squares * count - values * values, (count * count) << (2n * SCALE_BITS))
  return { mean: ratio(values, count << SCALE_BITS), deviation: Math.sqrt(variance) }
}
