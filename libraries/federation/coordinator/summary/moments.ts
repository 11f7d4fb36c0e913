// The count, mean and spread of a column, as a survey reports them.
import type { ColumnSummary } from '#federation/wire/generated/tributary.ts'
import { sum, sumBy } from '#util/sum.ts'

export type Moments = Pick<ColumnSummary, 'count' | 'mean' | 'squares'>

export const EMPTY: Moments = { count: 0, mean: 0, squares: 0 }

export function measure(values: Iterable<number> & { readonly length: number }): Moments {
  const mean = sum(values) / values.length
  return { count: values.length, mean, squares: sumBy(values, (value) => (value - mean) ** 2) }
}

export function getDeviation({ count, squares }: Moments): number {
  return count === 0 ? 0 : Math.sqrt(squares / count)
}

export function pool(a: Moments, b: Moments): Moments {
  const count = a.count + b.count
  if (count === 0) return EMPTY
  const distance = b.mean - a.mean
  const share = b.count / count
  return {
    count,
    mean: a.mean + distance * share,
    squares: a.squares + b.squares + distance ** 2 * a.count * share,
  }
}
