// Reads timestamps from one column, or from date and time-of-day columns. Flags rows in a daylight saving change.
import { UnreadableError } from './errors.ts'
import { type Diagnosis, quote } from './diagnosis.ts'
import { decodeClockNumbers, encodeClockNumber } from './clock-numbers.ts'
import { KeyColumn } from './key-column.ts'
import { TimeParser, type TimeSettings, parseTimeOfDay } from '../time/parse-time.ts'
import { type LocalTime, TimeZone } from '../time/time-zone.ts'

export interface ClockChange {
  readonly row: number
  /** See LocalTime. */
  readonly shift: number
}

export interface TimeKeys {
  /** Milliseconds since an arbitrary origin. */
  readonly times: Float64Array
  /** The detected format, such as `ISO 8601` or `Unix seconds`. */
  readonly timeFormat: string
  /** Rows whose local time is ambiguous or nonexistent. Absent if there are no such rows. */
  readonly clockChanges?: readonly ClockChange[]
  /** See `decodeClockNumbers`. */
  readonly hasGuessedMinutes?: true
}

/** Appears in `timeFormat` if the times of day could also be ordinary numbers. */
export const CLOCK_NUMBERS = 'times of day as numbers'

const DAY_MS = 86_400_000
/** A marked time is stored as (index in #marked + 1) × MARK. Row indices would shift when rows are skipped. */
const MARK = 2 ** 60

const NO_DATE: Diagnosis = {
  what: 'already includes a time of day',
  remedies: ['remove time.timeOfDayColumn'],
}
const NO_TIME_OF_DAY: Diagnosis = { what: 'is not a time of day', remedies: ['write it as in 23:59:00'] }

export class TimeColumns {
  readonly #zone: TimeZone
  readonly #time: KeyColumn
  readonly #timeOfDay: KeyColumn | undefined
  readonly #formats = new Set<string>()
  readonly #marked: LocalTime[] = []

  constructor(settings: TimeSettings) {
    const { timeOfDayColumn, timeZone } = settings
    this.#zone = loadTimeZone(timeZone)
    this.#time =
      timeOfDayColumn === undefined ? this.#createTimeColumn(settings) : this.#createDateColumn(settings)
    if (timeOfDayColumn !== undefined) this.#timeOfDay = this.#timeOfDayColumn(timeOfDayColumn)
  }

  get columns(): readonly KeyColumn[] {
    return this.#timeOfDay ? [this.#time, this.#timeOfDay] : [this.#time]
  }

  /** Call it only once: it converts the stored values in place. */
  keys(rows: number, isAlone = false): TimeKeys {
    const times = this.#time.values(rows)
    const timesOfDay = this.#timeOfDay?.values(rows)
    const hasGuessedMinutes = timesOfDay && decodeClockNumbers(timesOfDay, isAlone)
    const clockChanges: ClockChange[] = []
    for (let row = 0; row < rows; row++) {
      const value = times[row] as number
      const local = timesOfDay
        ? this.#zone.toUtc(value + (timesOfDay[row] as number))
        : this.#decodeMark(value)
      if (local) times[row] = local.time
      if (local?.shift !== undefined) clockChanges.push({ row, shift: local.shift })
    }
    return {
      times,
      timeFormat: [...this.#formats].join(' + '),
      ...(clockChanges.length > 0 && { clockChanges }),
      ...(hasGuessedMinutes && { hasGuessedMinutes }),
    }
  }

  #decodeMark(value: number): LocalTime | undefined {
    return value >= MARK ? this.#marked[value / MARK - 1] : undefined
  }

  #createTimeColumn(settings: TimeSettings): KeyColumn {
    const reader = new TimeParser(settings)
    const read = (text: string): number | undefined => {
      const parsed = reader.parse(text)
      if (!parsed) return undefined
      this.#formats.add(parsed.format)
      return parsed.shift === undefined ? parsed.time : this.#marked.push(parsed) * MARK
    }
    return new KeyColumn(settings.column, read, (text) => reader.diagnose(text))
  }

  #createDateColumn(settings: TimeSettings): KeyColumn {
    const reader = new TimeParser({ ...settings, timeZone: 'UTC' })
    const read = (text: string): number | undefined => {
      const parsed = reader.parse(text)
      if (!parsed || parsed.time % DAY_MS !== 0) return undefined
      this.#formats.add(parsed.format)
      return parsed.time
    }
    return new KeyColumn(settings.column, read, (text) =>
      reader.parse(text) ? NO_DATE : reader.diagnose(text),
    )
  }

  #timeOfDayColumn(name: string): KeyColumn {
    const read = (text: string): number | undefined => {
      const time = /^\d{1,4}$/.test(text) ? encodeClockNumber(text) : parseTimeOfDay(text)
      if (time !== undefined) this.#formats.add(/^\d+$/.test(text) ? CLOCK_NUMBERS : 'time of day')
      return time
    }
    return new KeyColumn(name, read, () => NO_TIME_OF_DAY)
  }
}

export function loadTimeZone(name: string, field = 'time.timeZone'): TimeZone {
  try {
    return new TimeZone(name)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw new UnreadableError(`unknown time zone ${quote(name)}; write ${field} as in Europe/Berlin`)
  }
}
