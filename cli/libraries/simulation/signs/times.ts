// Signs that the times of a table are misread.
import type { Rows } from '#data-readers/table/table.ts'
import { TimeZone } from '#data-readers/time/time-zone.ts'
import type { NodeTable } from './node-table.ts'

type Swap = (year: number, month: number, day: number) => readonly [year: number, month: number, day: number]

const DAY_MS = 86_400_000
/** Another reading must shorten the period by this factor. */
const MIN_SHORTENING = 3
/** No more dates than a month has days can also be those of successive years. */
const MONTH_DAYS = 31
/** In a nearly sorted table, fewer than one step in this many goes against its direction. */
const STEPS_PER_JUMP = 10
const MIN_PERIODS_COVERED = 4
const MIN_DISTINCT_TIMES = 0.9
const YEAR_FIRST = 'the year; set time.pattern, such as "%y.%m.%d %H:%M:%S"'
/** The other ways to read the three numbers of a date, by the notation that the reader detected. */
const READINGS: Readonly<Record<string, Readonly<Record<string, Swap>>>> = {
  'dd.mm.yyyy': {
    [YEAR_FIRST]: (year, month, day) => [2000 + day, month, year - 2000],
    'the month; set time.pattern, such as "%m.%d.%Y %H:%M:%S"': (year, month, day) => [year, day, month],
  },
  'dd/mm/yyyy': {
    [YEAR_FIRST]: (year, month, day) => [2000 + day, month, year - 2000],
    'the month; set time.format to MonthFirst': (year, month, day) => [year, day, month],
  },
  'mm/dd/yyyy': {
    [YEAR_FIRST]: (year, month, day) => [2000 + month, day, year - 2000],
    'the day; set time.format to DayFirst': (year, month, day) => [year, day, month],
  },
}

export function listTimeSigns({ rows, dataset }: NodeTable): string[] {
  const { times } = rows
  if (!times || !dataset.time) return []
  const title = `column ${JSON.stringify(dataset.time.column)}`
  const better = findBetterReading(rows, times, dataset.time.timeZone)
  if (better !== undefined)
    return [`the dates of ${title} lie much closer together if they begin with ${better}`]
  if (!hasJumps(rows, times)) return []
  return [
    `the times of ${title} jump back and forth; check time.format and time.pattern, or name the columns that tell the series apart in groupBy`,
  ]
}

function findBetterReading(
  { timeFormat = '' }: Rows,
  times: Float64Array,
  timeZone: string,
): string | undefined {
  const readings = Object.entries(READINGS[timeFormat.split(' + ')[0] ?? ''] ?? {})
  if (readings.length === 0) return undefined
  const zone = new TimeZone(timeZone)
  const instants = new Set(times)
  // The zone turns local times into UTC, so the same difference leads back.
  const days = new Set(
    Array.from(instants, (time) => Math.floor((2 * time - zone.toUtc(time).time) / DAY_MS)),
  )
  if (days.size < 2 || instants.size <= MONTH_DAYS) return undefined
  const dates = [...days].map((day) => new Date(day * DAY_MS))
  if (areMonthly(dates)) return undefined
  const measure = (swap: Swap): number => {
    const read = dates.map((date) =>
      toDay(...swap(date.getUTCFullYear(), date.getUTCMonth() + 1, date.getUTCDate())),
    )
    return (
      read.reduce((one, other) => Math.max(one, other)) - read.reduce((one, other) => Math.min(one, other))
    )
  }
  const period = measure((...same) => same)
  return readings.find(([, swap]) => measure(swap) * MIN_SHORTENING < period)?.[0]
}

/** Misread dates also follow each other month by month, but never for more than a year without a gap. */
function areMonthly(dates: readonly Date[]): boolean {
  const months = Int32Array.from(dates, (date) => 12 * date.getUTCFullYear() + date.getUTCMonth()).sort()
  const [step = 0, ...others] = new Set(months.subarray(1).map((month, at) => month - (months[at] as number)))
  return months.length > 12 && others.length === 0 && step > 0 && step < 12
}

/** Returns NaN for a date that does not exist. */
function toDay(year: number, month: number, day: number): number {
  const date = new Date(Date.UTC(year, month - 1, day))
  return date.getUTCMonth() === month - 1 && date.getUTCDate() === day ? date.getTime() / DAY_MS : NaN
}

/**
 * Whether steps against the direction of a nearly sorted table make it cover its period many times. Shuffled
 * rows, files in another order, and series that share their times are no sign of a misreading.
 */
function hasJumps({ groups, detected = [] }: Rows, times: Float64Array): boolean {
  const series = new Map<number, { last: number; first: number; end: number }>()
  let forward = 0
  let backward = 0
  let path = 0
  for (const [row, time] of times.entries()) {
    const own = series.getOrInsertComputed(groups?.[row] ?? 0, () => ({ last: time, first: time, end: time }))
    forward += Number(time > own.last)
    backward += Number(time < own.last)
    path += Math.abs(time - own.last)
    own.last = time
    own.first = Math.min(own.first, time)
    own.end = Math.max(own.end, time)
  }
  const period = [...series.values()].reduce((total, { first, end }) => total + end - first, 0)
  const jumps = Math.min(forward, backward)
  const isSuspect =
    jumps > detected.length &&
    jumps < (forward + backward) / STEPS_PER_JUMP &&
    path > MIN_PERIODS_COVERED * period
  return isSuspect && new Set(times).size * series.size > MIN_DISTINCT_TIMES * (forward + backward)
}
