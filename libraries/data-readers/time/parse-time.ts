// Parses timestamps for all file formats. If a notation is ambiguous, the error names the setting to use.
import { type LocalTime, TimeZone } from './time-zone.ts'
import { compilePattern } from './pattern.ts'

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
  'Excel',
] as const

export interface TimeSettings {
  readonly column: string
  /** If set, `column` holds only dates. */
  readonly timeOfDayColumn?: string | undefined
  readonly format: (typeof TIME_FORMATS)[number]
  /** In strftime notation. It replaces `format`. */
  readonly pattern?: string | undefined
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
const DOTS = /^(?<day>\d\d?)\.(?<month>\d\d?)\.(?<year>\d{4}|\d\d)(?:,?\s+|$)/
const NUMBERS = /^(?<first>\d\d?)([-/])(?<second>\d\d?)\2(?<year>\d{4}|\d\d)(?:,?\s+|$)/
const DAY_AND_NAME =
  /^(?:[a-z]{3},\s*)?(?<day>\d\d?)[-/ ](?<name>[a-z]{3})[a-z]*[-/ ,]+(?<year>\d{4}|\d\d(?=$|,?\s(?![ap]\.?m)|(?::\d\d){3}))(?:[:,]?\s*|$)/i
const NAME_AND_DAY =
  /^(?:[a-z]{3},?\s+)?(?<name>[a-z]{3})[a-z]* (?<day>\d\d?),?\s+(?<year>\d{4}|\d\d)(?:,?\s+|$)/i
/** As C's ctime and the date command print it: Sun Mar  1 08:00:00 2026. */
const CTIME = /^(?:[a-z]{3} )?([a-z]{3}) +(\d\d?) (\d\d?:[\d:.]+(?: [ap]m)?(?: UTC| GMT| [+-]\d+)?) (\d{4})$/i
const UNPADDED = /^(\d\d?):(\d\d?)(?::(\d\d?))?(?!\d)/
/** Day 0 of Excel's serial dates, for all dates since March 1900. */
const EXCEL_EPOCH_MS = Date.UTC(1899, 11, 30)
/** The first day of the year 10000. */
const MAX_EXCEL_DAYS = 2_958_466
const PATTERN_REMEDY = 'or describe them in time.pattern, such as "%y-%m-%d %H.%M"'
const ZONE_NAME = /\d (?!UTC|GMT)[A-Z]{2,4}T$/
const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']

const DATE_FORMS = new Map([
  [YEAR_FIRST, 'ISO 8601'],
  [DOTS, 'dd.mm.yyyy'],
  [DAY_AND_NAME, 'day, name of the month, year'],
  [NAME_AND_DAY, 'name of the month, day, year'],
])

type Parts = Readonly<Record<string, string | undefined>>

export class TimeParser {
  readonly #settings: TimeSettings
  readonly #zone: TimeZone
  readonly #forms = new Map(DATE_FORMS)
  readonly #matchPattern: ((text: string) => Parts | undefined) | undefined

  /** Throws a RangeError for an unknown time zone. */
  constructor(settings: TimeSettings) {
    this.#settings = settings
    this.#zone = new TimeZone(settings.timeZone)
    if (settings.pattern !== undefined) this.#matchPattern = compilePattern(settings.pattern)
    if (settings.format === 'DayFirst') this.#forms.set(NUMBERS, 'dd/mm/yyyy')
    if (settings.format === 'MonthFirst') this.#forms.set(NUMBERS, 'mm/dd/yyyy')
  }

  /** Returns milliseconds, or undefined if the text is invalid or ambiguous. */
  read(text: string): number | undefined {
    return this.parse(text)?.time
  }

  parse(text: string): ParsedTime | undefined {
    const { format } = this.#settings
    if (this.#matchPattern) return text.length > MAX_LENGTH ? undefined : this.#parsePattern(text)
    if (format in UNITS) return NUMBER.test(text) ? parseCount(text, format, '') : undefined
    if (format === 'Excel' && NUMBER.test(text))
      return this.#toTime(fromExcelDays(parseDecimal(text)), {}, 'Excel serial date')
    return this.#detect(text)
  }

  #parsePattern(text: string): ParsedTime | undefined {
    const parts = this.#matchPattern?.(text)
    if (parts) return this.#toTime(this.#getMidnight(parts), parts, 'time.pattern')
    // A typed cell, as in a workbook, arrives in this form however it is displayed.
    return /^\d{4}-\d\d-\d\dT/.test(text) ? this.#parseDateTime(text) : undefined
  }

  #detect(text: string): ParsedTime | undefined {
    const { format } = this.#settings
    const digits = DIGITS.exec(text)?.[1]?.length
    if (digits === undefined) return text.length > MAX_LENGTH ? undefined : this.#parseDateTime(text)
    const unit = format === 'Compact' ? undefined : UNIX_UNITS[digits]
    if (unit !== undefined) return parseCount(text, unit, 'Unix ')
    const found = COMPACT.test(text) ? this.#parseDateTime(`${text.slice(0, 8)}T${text.slice(8)}`) : undefined
    return found && { ...found, format: 'yyyymmddhhmmss'.slice(0, digits) }
  }

  diagnose(text: string): { readonly what: string; readonly remedies: readonly string[] } {
    const { format } = this.#settings
    if (this.#matchPattern)
      return {
        what: 'is not a valid time in the notation of time.pattern',
        remedies: ['the pattern must describe the whole cell'],
      }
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
        remedies: [
          `set ${SETTING} to Seconds or Minutes, or to Milliseconds, Microseconds or Nanoseconds, or to Excel for serial dates`,
        ],
      }
    if (NUMBERS.test(text) && !this.#forms.has(NUMBERS))
      return {
        what: 'may begin with the day or with the month',
        remedies: [
          `set ${SETTING} to DayFirst or MonthFirst`,
          'if it begins with the year, set time.pattern, such as "%y/%m/%d %H:%M"',
        ],
      }
    if (text.includes(':') && parseTimeOfDay(text) !== undefined)
      return {
        what: 'is a time of day without a date',
        remedies: ['name the dates in time.column and the times of day in time.timeOfDayColumn'],
      }
    const zone = ZONE_NAME.test(text)
      ? ['zone names such as CEST are not read; write the offset, or set time.timeZone']
      : []
    return {
      what: 'is not a valid time',
      remedies: ['write times as in 2026-12-31T23:59:00Z', ...zone, PATTERN_REMEDY],
    }
  }

  #parseDateTime(text: string): ParsedTime | undefined {
    for (const [form, format] of this.#forms) {
      const date = form.exec(text)
      if (!date) continue
      const clock = matchClock(text.slice(date[0].length))
      return clock && this.#toTime(this.#getMidnight(date.groups as Parts), clock, format)
    }
    const reordered = CTIME.test(text) && this.#parseDateTime(text.replace(CTIME, '$1 $2 $4 $3'))
    return reordered ? { ...reordered, format: 'ctime' } : undefined
  }

  #toTime(midnight: number, clock: Parts, format: string): ParsedTime | undefined {
    const wallClock = addTimeOfDay(midnight, clock)
    if (Number.isNaN(wallClock)) return undefined
    const { offset } = clock
    if (offset === undefined) return { ...this.#zone.toUtc(wallClock), format }
    return { time: wallClock - parseOffset(offset) * 60_000, format }
  }

  #getMidnight({ year, month, day, dayOfYear, name, first, second }: Parts): number {
    const full = toFullYear(year)
    if (dayOfYear !== undefined) {
      const date = new Date(Date.UTC(full, 0, Number(dayOfYear)))
      return date.getUTCFullYear() === full ? date.getTime() : NaN
    }
    const [one, other] = this.#settings.format === 'DayFirst' ? [second, first] : [first, second]
    const number = name === undefined ? Number(month ?? one) : MONTHS.indexOf(name.toLowerCase()) + 1
    return getMidnight(full, number, Number(day ?? other))
  }
}

/** As in POSIX, two digits are a year from 1969 to 2068. */
function toFullYear(text = ''): number {
  const year = Number(text)
  return text.length > 2 ? year : year + (year < 69 ? 2000 : 1900)
}

/** Returns the wall-clock time, rounded to milliseconds as Excel shows it, or NaN. */
export function fromExcelDays(days: number): number {
  return days >= 0 && days < MAX_EXCEL_DAYS ? EXCEL_EPOCH_MS + Math.round(days * 86_400_000) : NaN
}

/** Whether a valid time could be the start of another, as 31.12.20 and 8:3 are. */
export function mayBeCutTime(text: string, hasDate: boolean): boolean {
  return (
    /:\d$/.test(text) || (hasDate && /^(?!.*\d{4})(?:\w+[-/., ]+){2,3}\d\d$/.test(text.slice(0, MAX_LENGTH)))
  )
}

function matchClock(text: string): Parts | undefined {
  const pad = (clock: string): string => clock.replaceAll(/:(?=\d\b)/g, ':0')
  return (CLOCK.exec(text) ?? CLOCK.exec(text.replace(UNPADDED, pad)))?.groups
}

/** Parses 18:05, 18.05.00, 6:05 PM, 1805 or 18 as ms since midnight. Rejects 3 digits, which may be minutes. */
export function parseTimeOfDay(text: string): number | undefined {
  if (text.length > MAX_LENGTH || /^\d{3}$|^\d{5}$/.test(text)) return undefined
  const clock = matchClock(text.replace(/^(\d\d?)\.(\d\d)\.(?=\d\d$)/, '$1:$2:'))
  if (clock?.['hour'] === undefined || clock['offset'] !== undefined) return undefined
  const time = addTimeOfDay(0, clock)
  return Number.isNaN(time) ? undefined : time
}

/** Returns NaN for an invalid date. */
function getMidnight(year: number, month: number, day: number): number {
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
