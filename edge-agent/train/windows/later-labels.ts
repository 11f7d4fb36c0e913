// Labels that come later: the first row counts that is about the same device and comes in time after a sample has ended. The newest
// row tells whether the time is over, not a clock. So labels that a node missed while it was off may still come, and a pod that restarts
// finds the same ones.
import type { Rows } from '../table/rows.ts'
import { orderOf } from './row-order.ts'

export interface LaterSettings {
  readonly withinMs: number
  /** The label when the time is over and none came. */
  readonly otherwise?: number | undefined
}

/** The oldest first. */
interface Labels {
  readonly times: Float64Array
  readonly values: Float32Array
}

const NO_LABELS: Labels = { times: new Float64Array(), values: new Float32Array() }

export class LaterLabels {
  readonly #settings: LaterSettings
  readonly #groups: readonly Labels[]
  readonly #newest: number

  /** @param rows with one label each and the same groups as the samples; NaN is none */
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
   * NaN where a sample has none, or none yet.
   * @param groups of the samples  @param ends when each of them ended  @param newest when the newest row was measured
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

/** The place of the first time that is not before the given one. */
function firstFrom(time: number, times: Float64Array): number {
  let [low, high] = [0, times.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((times[middle] as number) < time) low = middle + 1
    else high = middle
  }
  return low
}
