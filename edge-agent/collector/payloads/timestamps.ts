// Reads the timestamp field of a message.
import { TimeParser } from '#data-readers/time/parse-time.ts'
import { PayloadError } from './fields.ts'

/** Larger numbers are read as ms, µs or ns. 1e11 seconds is the year 5138, and 1e11 ms is the year 1973. */
const MAX_SECONDS = 1e11
const UNITS_MS = [1000, 1, 1e-3, 1e-6]
const MAX_CHARACTERS = 256
const HOUR_MS = 3_600_000

export interface Timestamp {
  readonly timeMs: number
  /** The timestamp has no offset and the sensor has no timeZone. */
  readonly isAssumedUtc: boolean
}

const createTimeReader = (timeZone: string) => new TimeParser({ column: '', format: 'Auto', timeZone })

export class TimestampReader {
  readonly #timeZone: string | undefined
  readonly #utc = createTimeReader('UTC')
  /** A string has no UTC offset if this reader and the UTC reader return different times for it. */
  readonly #shifted = createTimeReader('Etc/GMT-1')
  /** Undefined without a valid timeZone. */
  readonly #local: { reader: TimeParser; clock: Intl.DateTimeFormat } | undefined

  constructor(timeZone: string | undefined) {
    this.#timeZone = timeZone
    if (timeZone === undefined) return
    try {
      const clock = new Intl.DateTimeFormat('en', { timeZone, timeStyle: 'medium' })
      this.#local = { reader: createTimeReader(timeZone), clock }
    } catch (error) {
      // Do not throw here, so that the other sensors keep running. `read` reports the unknown time zone later.
      if (!(error instanceof RangeError)) throw error
    }
  }

  /** Returns undefined if the value is not a timestamp. Throws PayloadError for an unknown timeZone. */
  read(value: unknown, arrivedMs: number): Timestamp | undefined {
    if (typeof value === 'string' && !/^\d+(\.\d+)?$/.test(value)) return this.#readText(value, arrivedMs)
    const isNumeric = typeof value === 'string' || typeof value === 'number'
    const timeMs = isNumeric ? toUnixMs(Number(value)) : undefined
    return timeMs === undefined ? undefined : { timeMs, isAssumedUtc: false }
  }

  #readText(text: string, arrivedMs: number): Timestamp | undefined {
    const utcMs = text.length > MAX_CHARACTERS ? undefined : this.#utc.read(text)
    if (utcMs === undefined) return undefined
    const hasOffset = this.#shifted.read(text) === utcMs
    if (hasOffset || this.#timeZone === undefined)
      return { timeMs: Math.round(utcMs), isAssumedUtc: !hasOffset }
    if (!this.#local)
      throw new PayloadError(`timeZone ${this.#timeZone} is unknown: use an IANA name, such as Europe/Berlin`)
    const { reader, clock } = this.#local
    const firstMs = Math.round(reader.read(text) ?? utcMs)
    // When daylight saving time ends, an hour occurs twice. The arrival time resolves the ambiguity.
    const secondMs = firstMs + HOUR_MS
    const isSecond =
      Math.abs(arrivedMs - secondMs) < HOUR_MS / 2 && clock.format(firstMs) === clock.format(secondMs)
    return { timeMs: isSecond ? secondMs : firstMs, isAssumedUtc: false }
  }
}

/** Converts a Unix time in s, ms, µs or ns to milliseconds, inferring the unit from the magnitude. */
export function toUnixMs(number: number): number | undefined {
  const unit = UNITS_MS.find((_, smaller) => Math.abs(number) < MAX_SECONDS * 1000 ** smaller)
  return unit === undefined ? undefined : Math.round(number * unit)
}
