// Reduces the values within a time step to one.
import type { AggregateKind } from './rules.ts'

export interface Totals {
  count: number
  total: number
  smallest: number
  largest: number
  last: number
  /** Timestamps of the oldest and newest value. Missing in steps saved by a 0.2.0 collector. */
  firstMs?: number
  lastMs?: number
}

export class Aggregate {
  readonly totals: Totals

  constructor(totals: Totals = { count: 0, total: 0, smallest: Infinity, largest: -Infinity, last: 0 }) {
    this.totals = totals
  }

  get range(): readonly [firstMs: number, lastMs: number] | undefined {
    const { firstMs, lastMs } = this.totals
    return firstMs === undefined || lastMs === undefined ? undefined : [firstMs, lastMs]
  }

  add(value: number, timeMs: number): void {
    const { totals } = this
    totals.count += 1
    totals.total += value
    totals.smallest = Math.min(totals.smallest, value)
    totals.largest = Math.max(totals.largest, value)
    totals.firstMs = Math.min(totals.firstMs ?? timeMs, timeMs)
    totals.lastMs = Math.max(totals.lastMs ?? timeMs, timeMs)
    if (totals.lastMs === timeMs) totals.last = value
  }
}

/** Returns undefined for a step without values, unless they are counted. */
export function reduceStep(kind: AggregateKind, aggregate: Aggregate | undefined): number | undefined {
  if (kind === 'Count') return aggregate?.totals.count ?? 0
  if (!aggregate?.totals.count) return undefined
  const { count, total, smallest, largest, last } = aggregate.totals
  return { Mean: total / count, Minimum: smallest, Maximum: largest, Sum: total, Last: last }[kind]
}
