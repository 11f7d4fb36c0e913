// Combines the counts of one column and derives its mean, deviation, histogram and quantiles.
import { sum } from '#util/sum.ts'
import { type ColumnCounts, type RequestedColumn, countCells } from './request.ts'

/** The fields are documented in crds/federated-round/statistics.ts. */
export interface ColumnResult {
  name: string
  count: number
  missing: number
  mean?: number
  deviation?: number
  withheldFromMean?: number
  histogram?: number[]
  below?: number
  above?: number
  other?: number
  suppressed?: number
  quantiles?: { quantile: number; value?: number }[]
}

export function createEmptyCounts(column: RequestedColumn): ColumnCounts {
  const cells = new Array<number>(countCells(column)).fill(0)
  return { count: 0, missing: 0, summed: 0, mean: 0, squares: 0, cells }
}

/** Uses Chan's formula, which stays accurate if the mean is large relative to the deviation. */
export function addCounts(a: ColumnCounts, b: ColumnCounts): ColumnCounts {
  const summed = a.summed + b.summed
  const share = summed === 0 ? 0 : b.summed / summed
  const difference = b.mean - a.mean
  return {
    count: a.count + b.count,
    missing: a.missing + b.missing,
    summed,
    mean: a.mean + difference * share,
    squares: a.squares + b.squares + difference ** 2 * a.summed * share,
    cells: a.cells.map((count, cell) => count + (b.cells[cell] ?? 0)),
  }
}

export function describeColumn(
  { name, binEdges, categories }: RequestedColumn,
  counts: ColumnCounts,
  quantiles: readonly number[],
): ColumnResult {
  const { count, missing, cells } = counts
  const common = { name, count, missing }
  const suppressed = count - sum(cells)
  const first = cells[0] ?? 0
  const last = cells.at(-1) ?? 0
  if (categories) return { ...common, histogram: cells.slice(0, -1), other: last, suppressed }
  if (!binEdges) return { ...common, ...describeMoments(counts) }
  return {
    ...common,
    ...describeMoments(counts),
    histogram: cells.slice(1, -1),
    below: first,
    above: last,
    suppressed,
    quantiles: quantiles.map((quantile) => ({ quantile, ...findQuantile(binEdges, counts, quantile) })),
  }
}

/** Nodes withhold depending on their values. For a rare flag, only those without any report, and their mean is 0. */
function describeMoments({ count, summed, mean, squares }: ColumnCounts): Partial<ColumnResult> {
  const coversHalf = 2 * summed >= count
  return {
    ...(coversHalf && summed > 0 && { mean }),
    ...(coversHalf && summed > 1 && { deviation: Math.sqrt(squares / (summed - 1)) }),
    ...(summed < count && { withheldFromMean: count - summed }),
  }
}

/**
 * Interpolates linearly within a bin. Returns no value if the quantile lies outside the bins, or if the suppressed
 * values, which are mostly in the tails, could fill the whole tail beyond it.
 */
function findQuantile(
  edges: readonly number[],
  { count: total, cells }: ColumnCounts,
  quantile: number,
): { value?: number } {
  if (total - sum(cells) > total * Math.min(quantile, 1 - quantile)) return {}
  let rest = quantile * sum(cells)
  for (const [cell, count] of cells.entries()) {
    if (count > 0 && rest <= count) {
      const low = edges[cell - 1]
      const high = edges[cell]
      return low === undefined || high === undefined ? {} : { value: low + ((high - low) * rest) / count }
    }
    rest -= count
  }
  return {}
}
