// Turns value changes into one reading per wall-clock second, for sensors with steps. Minimum, Maximum and Last see
// every change. Mean and Sum weight each value by its duration, so the server's report rate does not matter.
import type { Property } from '../../configuration.ts'

type Values = readonly (number | undefined)[]

/** Statistics of one property over the current second. */
interface Summary {
  smallest: number
  largest: number
  last: number
  mean: number
  heldMs: number
}

const SECOND_MS = 1_000

export class SecondResampler {
  readonly #aggregates: readonly Property['aggregate'][]
  readonly #onSecond: (beginMs: number, values: Values) => void
  readonly #current: (number | undefined)[] = []
  #summaries: (Summary | undefined)[] = []
  #atMs = 0

  constructor(
    aggregates: readonly Property['aggregate'][],
    onSecond: (beginMs: number, values: Values) => void,
  ) {
    this.#aggregates = aggregates
    this.#onSecond = onSecond
  }

  get hasValues(): boolean {
    return this.#summaries.some((summary) => summary !== undefined)
  }

  /** Discards the data of the current second and restarts at `timeMs`. */
  restart(timeMs: number): void {
    this.#summaries = []
    this.#atMs = timeMs
  }

  /** Sets the property's value, starting at the current time. */
  set(index: number, value: number | undefined): void {
    this.#current[index] = value
    this.#extend(index, 0)
  }

  /** Extends the current values up to `timeMs`. Earlier times are ignored. */
  advance(timeMs: number): void {
    while (this.#atMs < timeMs) {
      const endMs = (Math.floor(this.#atMs / SECOND_MS) + 1) * SECOND_MS
      const untilMs = Math.min(endMs, timeMs)
      for (const index of this.#aggregates.keys()) this.#extend(index, untilMs - this.#atMs)
      this.#atMs = untilMs
      if (untilMs === endMs) this.#finish(endMs - SECOND_MS)
    }
  }

  #extend(index: number, durationMs: number): void {
    const value = this.#current[index]
    if (value === undefined) return
    const summary = this.#summaries[index] ?? { smallest: value, largest: value, last: 0, mean: 0, heldMs: 0 }
    this.#summaries[index] = summary
    summary.smallest = Math.min(summary.smallest, value)
    summary.largest = Math.max(summary.largest, value)
    summary.last = value
    // This incremental form keeps the mean of a constant exact.
    const share = durationMs / (summary.heldMs + durationMs)
    summary.mean = summary.heldMs === 0 ? value : summary.mean + (value - summary.mean) * share
    summary.heldMs += durationMs
  }

  #finish(beginMs: number): void {
    if (!this.hasValues) return
    const values = this.#aggregates.map((aggregate, index) => {
      const { mean, smallest, largest, last } = this.#summaries[index] ?? {}
      return { Mean: mean, Sum: mean, Minimum: smallest, Maximum: largest, Last: last, Count: last }[
        aggregate
      ]
    })
    this.#summaries = []
    this.#onSecond(beginMs, values)
  }
}
