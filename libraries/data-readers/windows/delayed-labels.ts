// Gives each sample the first label that its device reported between the sample's end and the deadline. The newest
// row's timestamp is the current time, so labels can arrive after an outage and a restart changes nothing.
import type { Rows } from '../table/table.ts'
import { sortRows } from './row-order.ts'

export interface DelayedLabelSettings {
  readonly withinMs: number
  /** The label to use if none arrives before the deadline. */
  readonly otherwise?: number | undefined
}

/** The labels, sorted by time. */
interface Labels {
  readonly times: Float64Array
  readonly values: Float32Array
  readonly rows: Uint32Array
}

export interface MatchedLabels {
  /** NaN if the sample has no label yet. */
  readonly labels: Float32Array
  /** The row that each label comes from, or NaN if there is none. One row can serve many samples. */
  readonly labelRows: Float64Array
}

const NO_LABELS: Labels = { times: new Float64Array(), values: new Float32Array(), rows: new Uint32Array() }

export class DelayedLabels {
  readonly #settings: DelayedLabelSettings
  readonly #groups: readonly Labels[]
  readonly #newest: number

  /** @param rows each row has one label (NaN if missing) and uses the samples' group numbers */
  constructor(rows: Pick<Rows, 'rows' | 'labels' | 'times' | 'groups'>, settings: DelayedLabelSettings) {
    const { rows: numbers, times, ends } = sortRows(rows.rows, rows)
    this.#settings = settings
    this.#newest = findLatest(times)
    const labelAt = (index: number): number => rows.labels[numbers[index] as number] as number
    this.#groups = Array.from(ends, (end, group) => {
      const indices = range(ends[group - 1] ?? 0, end).filter((index) => !Number.isNaN(labelAt(index)))
      return {
        times: Float64Array.from(indices, (index) => times[index] as number),
        values: Float32Array.from(indices, labelAt),
        rows: indices.map((index) => numbers[index] as number),
      }
    })
  }

  /** Returns each sample's label. `newest` is the time of the newest row. */
  match(groups: Uint32Array, ends: Float64Array, newest: number): MatchedLabels {
    const { withinMs, otherwise = NaN } = this.#settings
    const now = Math.max(newest, this.#newest)
    const labels = new Float32Array(ends.length).fill(NaN)
    const labelRows = new Float64Array(ends.length).fill(NaN)
    for (const [sample, end] of ends.entries()) {
      const { times, values, rows } = this.#groups[groups[sample] ?? 0] ?? NO_LABELS
      const first = lowerBound(end, times)
      if ((times[first] ?? Infinity) <= end + withinMs) {
        labels[sample] = values[first] as number
        labelRows[sample] = rows[first] as number
      } else if (now > end + withinMs) labels[sample] = otherwise
    }
    return { labels, labelRows }
  }
}

export function findLatest(times: Float64Array): number {
  return times.reduce((newest, time) => Math.max(newest, time), -Infinity)
}

function range(start: number, end: number): Uint32Array {
  return new Uint32Array(end - start).map((_, index) => start + index)
}

/** Binary search for the first index whose time is at or after `time`. */
function lowerBound(time: number, times: Float64Array): number {
  let low = 0
  let high = times.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((times[middle] as number) < time) low = middle + 1
    else high = middle
  }
  return low
}
