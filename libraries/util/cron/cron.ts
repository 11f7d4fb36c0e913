// Computes the next run of a cron schedule in its time zone.
import { Cron } from 'croner'

import { expandSchedule } from './fields.ts'
import { getErrorMessage } from '../errors.ts'
import { isTimeZone } from '../time-zone.ts'

const EVERY = '@every '
const UNIT_SECONDS = { h: 3600, m: 60, s: 1, ms: 1e-3, us: 1e-6, µs: 1e-6, ns: 1e-9 }
/** Go's maximum time.Duration, about 292 years. */
const MAX_SECONDS = 2 ** 63 / 1e9

export interface CronRule {
  /** CronJob syntax. */
  readonly schedule: string
  /** IANA name. */
  readonly timeZone: string
}

/** Returns the first run after `unixMs`, or undefined if the schedule never matches (February 30). */
export function nextRunAfter({ schedule, timeZone }: CronRule, unixMs: number): number | undefined {
  if (schedule.startsWith(EVERY)) return nextIntervalAfter({ schedule, timeZone }, unixMs)
  const cron = new Cron(expandSchedule(schedule), { timezone: timeZone, mode: '5-part', paused: true })
  return cron.nextRun(new Date(unixMs))?.getTime()
}

/** A CronJob measures `@every` from its last run. We measure from Monday 2024-01-01 00:00 local time. */
function nextIntervalAfter({ schedule, timeZone }: CronRule, unixMs: number): number {
  const intervalMs = parseSeconds(schedule.slice(EVERY.length)) * 1000
  const originMs = nextRunAfter({ schedule: '@yearly', timeZone }, Date.UTC(2023, 6)) ?? 0
  return originMs + (Math.floor((unixMs - originMs) / intervalMs) + 1) * intervalMs
}

/** Rounds down to whole seconds, with a minimum of 1, as a CronJob does. */
function parseSeconds(duration: string): number {
  let seconds = 0
  for (const [, count, unit] of duration.matchAll(/([\d.]+)([^\d.]+)/g))
    seconds += Number(count) * UNIT_SECONDS[unit as keyof typeof UNIT_SECONDS]
  if (!(seconds <= MAX_SECONDS)) throw new Error('expected a duration such as 1h30m, of at most 292 years')
  // Removes floating-point error before rounding down: 4.1 * 60 is slightly less than 246.
  return Math.max(1, Math.floor(Number(seconds.toFixed(6))))
}

/** Returns an error message for the user, or undefined if the rule is valid. */
export function validateCronRule(rule: CronRule): string | undefined {
  try {
    nextRunAfter(rule, 0)
    return undefined
  } catch (error) {
    const problem = isTimeZone(rule.timeZone)
      ? getErrorMessage(error)
      : 'unknown time zone; expected an IANA name such as Europe/Vienna'
    return `schedule "${rule.schedule}" in time zone "${rule.timeZone}": ${problem}`
  }
}
