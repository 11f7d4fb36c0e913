// Converts wall-clock times to UTC. It uses Intl, because Temporal rejects zone names such as PST that manifests may have.

const MINUTE_MS = 60_000
/** Offsets change only at multiples of 15 minutes. */
const QUARTER_MS = 15 * MINUTE_MS
const DAY_MS = 96 * QUARTER_MS
const OFFSET = /GMT(?:([+-])(\d\d):(\d\d)(?::(\d\d))?)?$/
/** Every collector uses these two zones. Intl would load megabytes of locale data for them. */
const FIXED_OFFSETS_MS = new Map([
  ['UTC', 0],
  ['Etc/GMT-1', 60 * MINUTE_MS],
])

export interface LocalTime {
  /** UTC milliseconds. During a clock change, uses the offset from before the change. */
  readonly time: number
  /** Set during a clock change. If positive, the time repeats this many ms later. If negative, it never occurred. */
  readonly shift?: number
}

export class TimeZone {
  /** A fixed offset in milliseconds, or the format that prints the offset at a given time. */
  readonly #rules: number | Intl.DateTimeFormat
  readonly #offsets = new Map<number, number>()

  /** Throws a RangeError for an unknown time zone. */
  constructor(name: string) {
    this.#rules =
      FIXED_OFFSETS_MS.get(name) ??
      new Intl.DateTimeFormat('en', { timeZone: name, timeZoneName: 'longOffset' })
  }

  /** @param wallClock local time, expressed as if it were UTC */
  toUtc(wallClock: number): LocalTime {
    const before = this.#offsetAt(wallClock - DAY_MS)
    const after = this.#offsetAt(wallClock + DAY_MS)
    if (before === after) return { time: wallClock - before }
    const fitsBefore = this.#offsetAt(wallClock - before) === before
    const fitsAfter = this.#offsetAt(wallClock - after) === after
    if (fitsBefore === fitsAfter) return { time: wallClock - before, shift: before - after }
    return { time: wallClock - (fitsBefore ? before : after) }
  }

  /** Returns the local time, expressed as if it were UTC. */
  toWallClock(time: number): number {
    return time + this.#offsetAt(time)
  }

  /** Returns the zone's offset from UTC in milliseconds. */
  #offsetAt(time: number): number {
    if (typeof this.#rules === 'number') return this.#rules
    const quarter = Math.floor(time / QUARTER_MS)
    const known = this.#offsets.get(quarter)
    if (known !== undefined) return known
    const [, sign, hours, minutes, seconds] = OFFSET.exec(this.#rules.format(quarter * QUARTER_MS)) ?? []
    const size = (Number(hours ?? 0) * 60 + Number(minutes ?? 0)) * MINUTE_MS + Number(seconds ?? 0) * 1000
    const offset = sign === '-' ? -size : size
    this.#offsets.set(quarter, offset)
    return offset
  }
}
