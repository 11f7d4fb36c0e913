// Derives columns from a row's time. Training, collectors and `predict` share it, so that they get the same values.
import * as z from 'zod'

import { TimeZone } from './time-zone.ts'

const ColumnName = z.string().min(1).max(256).optional()

/** The name of the column for each part. */
export const CalendarSettings = z.strictObject({
  hour: ColumnName,
  weekday: ColumnName,
  weekend: ColumnName,
  timeZone: z.string().min(1).max(64).optional(),
})
export type CalendarSettings = z.infer<typeof CalendarSettings>

export type Derive = (timeMs: number) => number

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const SATURDAY = 5
/** The range of Date. */
const MAX_TIME_MS = 8.6e15

const getWeekday = (wallClock: number): number => (new Date(wallClock).getUTCDay() + 6) % 7

const PARTS = {
  hour: (wallClock: number) => (wallClock - Math.floor(wallClock / DAY_MS) * DAY_MS) / HOUR_MS,
  weekday: getWeekday,
  weekend: (wallClock: number) => Number(getWeekday(wallClock) >= SATURDAY),
}
const PART_NAMES = ['hour', 'weekday', 'weekend'] as const

export function listCalendarColumns(calendar: CalendarSettings = {}): string[] {
  return PART_NAMES.flatMap((part) => calendar[part] ?? [])
}

/** Returns a function for each column's name. Throws a RangeError for an unknown time zone. */
export function createCalendar(calendar: CalendarSettings = {}): Map<string, Derive> {
  const zone = new TimeZone(calendar.timeZone ?? 'UTC')
  const derive =
    (part: Derive): Derive =>
    (timeMs) =>
      Math.abs(timeMs) < MAX_TIME_MS ? part(zone.toWallClock(timeMs)) : NaN
  return new Map(
    PART_NAMES.flatMap((part) => {
      const name = calendar[part]
      return name === undefined ? [] : [[name, derive(PARTS[part])] as const]
    }),
  )
}
