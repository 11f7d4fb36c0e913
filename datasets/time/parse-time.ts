// Parses timestamps for all file formats. If a notation is ambiguous, the error names the setting to use.
import { type LocalTime, TimeZone } from './time-zone.ts'

export const TIME_FORMATS = [
  'Auto',
  'DayFirst',
  'MonthFirst',
  'Milliseconds',
  'Seconds',
  'Minutes',
  'Microseconds',
  'Nanoseconds',
  'Compact',
] as const

export interface TimeSettings {
  readonly column: string
  /** If set, `column` holds only dates. */
  readonly timeOfDayColumn?: string | undefined
  readonly format: (typeof TIME_FORMATS)[number]
  readonly timeZone: string
}

export interface ParsedTime extends LocalTime {
  /** The detected notation. */
  readonly format: string
}

export const UNIX_SECONDS = 'Unix seconds'

const SETTING = "time.format of the DeviceProfile's data set"
const UNITS: Readonly<Record<string, (text: string) => number>> = {
  Nanoseconds: (text) => scaleDown(text, 6),
  Microseconds: (text) => scaleDown(text, 3),
  Milliseconds: parseDecimal,
  Seconds: (text) => parseDecimal(text) * 1000,
  Minutes: (text) => parseDecimal(text) * 60_000,
}
const NUMBER = /^[+-]?\d+(?:[.,]\d+)?(?:[eE][+-]?\d+)?$/
const DIGITS = /^(\d{10,19})(?:[.,]\d+)?$/
/** Units of Unix time by digit count. The digit counts apply to times between 2001 and 2286. */
const UNIX_UNITS: Readonly<Record<number, string>> = {
  10: 'Seconds',
  13: 'Milliseconds',
  16: 'Microseconds',
  19: 'Nanoseconds',
}
/** Limits the input, because the patterns below are slow on long runs of spaces. */
const MAX_LENGTH = 200
const COMPACT = /^(?:1[89]|20)\d{6}(?:\d\d){1,3}$/

const CLOCK =
  /^(?:(?<hour>\d{1,2})(?::?(?<minute>\d\d)(?::?(?<second>\d\d)(?:[.,](?<fraction>\d+))?)?)?\s*(?<half>[ap]\.?m\.?)?\s*(?<offset>Z|UTC|GMT|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?)?(?:\s*\[[\w/+-]+\])?$/i
const YEAR_FIRST = /^(?<year>\d{4})([-/.]?)(?<month>\d\d?)\2(?<day>\d\d?)(?:[T ]\s*|$)/i
const DOTS = /^(?<day>\d\d?)\.(?<month>\d\d?)\.(?<year>\d{4})(?:,?\s+|$)/
const NUMBERS = /^(?<first>\d\d?)([-/])(?<second>\d\d?)\2(?<year>\d{4})(?:,?\s+|$)/
const DAY_AND_NAME =
  /^(?:[a-z]{3},\s*)?(?<day>\d\d?)[-/ ](?<name>[a-z]{3})[a-z]*[-/ ,]+(?<year>\d{4})(?:[:,]?\s*|$)/i
const NAME_AND_DAY = /^(?:[a-z]{3},?\s+)?(?<name>[a-z]{3})[a-z]* (?<day>\d\d?),?\s+(?<year>\d{4})(?:,?\s+|$)/i
const ZONE_NAME = /\d (?!UTC|GMT)[A-Z]{2,4}T$/
const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']

const DATE_FORMS = new Map([
  [YEAR_FIRST, 'ISO 8601'],
  [DOTS, 'dd.mm.yyyy'],
  [DAY_AND_NAME, 'day, name of the month, year'],
  [NAME_AND_DAY, 'name of the month, day, year'],
])

type Parts = Readonly<Record<string, string | undefined>>

interface ParsedDate {
  readonly length: number
  readonly format: string
  readonly year: number
  readonly month: number
  readonly day: number
}

export class TimeParser {
  readonly #settings: TimeSettings
  readonly #zone: TimeZone
  readonly #forms = new Map(DATE_FORMS)

  /** Throws a RangeError for an unknown time zone. */
  constructor(settings: TimeSettings) {
    this.#settings = settings
    this.#zone = new TimeZone(settings.timeZone)
    if (settings.format === 'DayFirst') this.#forms.set(NUMBERS, 'dd/mm/yyyy')
    if (settings.format === 'MonthFirst') this.#forms.set(NUMBERS, 'mm/dd/yyyy')
  }

  /** Returns milliseconds, or undefined if the text is invalid or ambiguous. */
  read(text: string): number | undefined {
    return this.parse(text)?.time
  }

  parse(text: string): ParsedTime | undefined {
    const { format } = this.#settings
    if (format in UNITS) return NUMBER.test(text) ? parseCount(text, format, '') : undefined
    const digits = DIGITS.exec(text)?.[1]?.length
    if (digits === undefined) return text.length > MAX_LENGTH ? undefined : this.#parseDateTime(text)
    const unit = format === 'Compact' ? undefined : UNIX_UNITS[digits]
    if (unit !== undefined) return parseCount(text, unit, 'Unix ')
    const found = COMPACT.test(text) ? this.#parseDateTime(`${text.slice(0, 8)}T${text.slice(8)}`) : undefined
    return found && { ...found, format: 'yyyymmddhhmmss'.slice(0, digits) }
  }

  diagnose(text: string): { readonly what: string; readonly remedies: readonly string[] } {
    const { format } = this.#settings
    if (format in UNITS)
      return {
        what: `is not a number, which ${SETTING} requires`,
        remedies: [`set ${SETTING} to Auto or to the matching format`],
      }
    if (COMPACT.test(text))
      return { what: 'is not a valid date and time', remedies: ['write times as in 20261231235900'] }
    if (NUMBER.test(text))
      return {
        what: 'is a number with an unknown time unit',
        remedies: [`set ${SETTING} to Seconds or Minutes, or to Milliseconds, Microseconds or Nanoseconds`],
      }
    if (NUMBERS.test(text) && !this.#forms.has(NUMBERS))
      return {
        what: 'may begin with the day or with the month',
        remedies: [`set ${SETTING} to DayFirst or MonthFirst`],
      }
    if (text.includes(':') && parseTimeOfDay(text) !== undefined)
      return {
        what: 'is a time of day without a date',
        remedies: ['name the dates in time.column and the times of day in time.timeOfDayColumn'],
      }
    const zone = ZONE_NAME.test(text)
      ? ['zone names such as CEST are not read; write the offset, or set time.timeZone']
      : []
    return { what: 'is not a valid time', remedies: ['write times as in 2026-12-31T23:59:00Z', ...zone] }
  }

  #parseDateTime(text: string): ParsedTime | undefined {
    const date = this.#parseDate(text)
    const clock = date && CLOCK.exec(text.slice(date.length))?.groups
    if (!clock) return undefined
    const wallClock = addTimeOfDay(getMidnight(date), clock)
    if (Number.isNaN(wallClock)) return undefined
    const { offset } = clock
    if (offset === undefined) return { ...this.#zone.toUtc(wallClock), format: date.format }
    return { time: wallClock - parseOffset(offset) * 60_000, format: date.format }
  }

  #parseDate(text: string): ParsedDate | undefined {
    for (const [form, format] of this.#forms) {
      const found = form.exec(text)
      if (found) return { length: found[0].length, format, ...this.#toDateParts(found.groups as Parts) }
    }
    return undefined
  }

  #toDateParts({ year, month, day, name, first, second }: Parts): Pick<ParsedDate, 'year' | 'month' | 'day'> {
    const [one, other] = this.#settings.format === 'DayFirst' ? [second, first] : [first, second]
    const number = name === undefined ? Number(month ?? one) : MONTHS.indexOf(name.toLowerCase()) + 1
    return { year: Number(year), month: number, day: Number(day ?? other) }
  }
}

/** Parses 18:05, 18.05.00, 6:05 PM, 1805 or 18 as ms since midnight. Rejects 3 digits, which may be minutes. */
export function parseTimeOfDay(text: string): number | undefined {
  if (text.length > MAX_LENGTH || /^\d{3}$|^\d{5}$/.test(text)) return undefined
  const clock = CLOCK.exec(text.replace(/^(\d\d?)\.(\d\d)\.(?=\d\d$)/, '$1:$2:'))?.groups
  if (clock?.['hour'] === undefined || clock['offset'] !== undefined) return undefined
  const time = addTimeOfDay(0, clock)
  return Number.isNaN(time) ? undefined : time
}

/** Returns NaN for an invalid date. */
function getMidnight({ year, month, day }: ParsedDate): number {
  // .NET writes the year 1 for an unset time, and Date.UTC would read that year as 1901.
  const date = new Date(0)
  date.setUTCFullYear(year, month - 1, day)
  return date.getUTCMonth() === month - 1 && date.getUTCDate() === day ? date.getTime() : NaN
}

/** Returns NaN for an invalid time of day. */
function addTimeOfDay(midnight: number, clock: Parts): number {
  const { minute = 0, second = 0, fraction = '0', half } = clock
  const hour = to24Hour(Number(clock['hour'] ?? 0), half)
  if (hour > 24 || Number(minute) > 59 || Number(second) > 60) return NaN
  const seconds = (hour * 60 + Number(minute)) * 60 + Number(second)
  return midnight + seconds * 1000 + Number(`0.${fraction}`) * 1000
}

function parseCount(text: string, unit: string, prefix: string): ParsedTime | undefined {
  const time = UNITS[unit]?.(text) ?? NaN
  return Number.isFinite(time) ? { time, format: prefix + unit.toLowerCase() } : undefined
}

/** Rounds only once. This keeps whole milliseconds exact, although float64 cannot hold all 19 digits. */
function scaleDown(text: string, digits: number): number {
  const [mantissa = '', exponent = 0] = text.split(/e/i)
  return parseDecimal(`${mantissa}e${Number(exponent) - digits}`)
}

function parseDecimal(text: string): number {
  return Number(text.replace(',', '.'))
}

function to24Hour(hour: number, half: string | undefined): number {
  if (half === undefined) return hour
  const isAfternoon = half.toLowerCase().startsWith('p')
  // 13:00 PM is unambiguous; 13:00 AM is invalid.
  if (hour > 24 || (hour > 12 && hour < 24 && !isAfternoon)) return NaN
  return (hour % 12) + (isAfternoon ? 12 : 0)
}

/** Parses +01:00, +0100, +01 or Z as minutes. */
function parseOffset(offset: string): number {
  const [, sign, hours, minutes = 0] = /^([+-])(\d\d):?(\d\d)?$/.exec(offset) ?? []
  const size = Number(hours ?? 0) * 60 + Number(minutes)
  return sign === '-' ? -size : size
}
