// Infers from row arrival times whether a device was offline. Times are monotonic milliseconds.

/** The usual interval is the median of this many intervals, so one outage or burst does not change it. */
const INTERVALS = 5
/** Low enough to detect one missing row, high enough to tolerate jitter. */
const GAP_FACTOR = 1.5
const JITTER_MS = 250

export class Presence {
  readonly #intervals: number[] = []
  #usualMs: number
  #lastSeenMs = -Infinity

  /** @param usualMs assumed interval between rows until one has been measured */
  constructor(usualMs: number) {
    this.#usualMs = usualMs
  }

  /** Also true before the first row. */
  isOverdue(nowMs: number): boolean {
    return nowMs - this.#lastSeenMs > GAP_FACTOR * this.#usualMs + JITTER_MS
  }

  record(nowMs: number): void {
    const intervals = this.#intervals
    if (Number.isFinite(this.#lastSeenMs)) intervals.push(nowMs - this.#lastSeenMs)
    if (intervals.length > INTERVALS) intervals.shift()
    this.#usualMs = intervals.toSorted((a, b) => a - b)[(intervals.length - 1) >> 1] ?? this.#usualMs
    this.#lastSeenMs = nowMs
  }
}
