// Matches delayed labels to samples: a sample takes its device's first label within the deadline after the sample ends.
// Expiry is measured against the newest row, not the wall clock, so labels missed while a node was off can still arrive
// and a restarted pod computes the same result.
import type { Rows } from '../table/rows.ts'
import { orderOf } from './row-order.ts'

export interface LaterSettings {
  readonly withinMs: number
  /** The label to use if none arrives before the deadline. */
  readonly otherwise?: number | undefined
}

/** Sorted by time. */
interface Labels {
  readonly times: Float64Array
  readonly values: Float32Array
}

const NO_LABELS: Labels = { times: new Float64Array(), values: new Float32Array() }

export class LaterLabels {
  readonly #settings: LaterSettings
  readonly #groups: readonly Labels[]
  readonly #newest: number

  /** @param rows one label each, NaN if missing, with the same group numbers as the samples */
  constructor(rows: Pick<Rows, 'rows' | 'labels' | 'times' | 'groups'>, settings: LaterSettings) {
    const { rows: numbers, times, ends } = orderOf(rows.rows, rows)
    this.#settings = settings
    this.#newest = latest(times)
    const labelAt = (place: number): number => rows.labels[numbers[place] as number] as number
    this.#groups = Array.from(ends, (end, group) => {
      const places = numbered(ends[group - 1] ?? 0, end).filter((place) => !Number.isNaN(labelAt(place)))
      return {
        times: Float64Array.from(places, (place) => times[place] as number),
        values: Float32Array.from(places, labelAt),
      }
    })
  }

  /**
   * Returns each sample's label, or NaN if it has none yet.
   * @param groups per sample  @param ends end time per sample  @param newest timestamp of the newest row
   */
  of(groups: Uint32Array, ends: Float64Array, newest: number): Float32Array {
    const { withinMs, otherwise = NaN } = this.#settings
    const now = Math.max(newest, this.#newest)
    return Float32Array.from(ends, (end, sample) => {
      const { times, values } = this.#groups[groups[sample] ?? 0] ?? NO_LABELS
      const first = firstFrom(end, times)
      if ((times[first] ?? Infinity) <= end + withinMs) return values[first] as number
      return now > end + withinMs ? otherwise : NaN
    })
  }
}

export function latest(times: Float64Array): number {
  return times.reduce((newest, time) => Math.max(newest, time), -Infinity)
}

function numbered(start: number, end: number): Uint32Array {
  return new Uint32Array(end - start).map((_, place) => start + place)
}

/** Binary search for the first index whose time is at or after `time`. */
function firstFrom(time: number, times: Float64Array): number {
  let [low, high] = [0, times.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((times[middle] as number) < time) low = middle + 1
    else high = middle
  }
  return low
}
