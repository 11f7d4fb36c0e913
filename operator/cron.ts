// When a cron schedule is due, in its time zone.
import { Cron } from 'croner'

export interface CronRule {
  /** Five fields, as in crontab. */
  readonly schedule: string
  /** IANA name. */
  readonly timeZone: string
}

/** The first time after a moment. Undefined when there is none any more, as on 30 February. */
export function timeAfter({ schedule, timeZone }: CronRule, unixMs: number): number | undefined {
  const cron = new Cron(schedule, { timezone: timeZone, mode: '5-part', paused: true })
  return cron.nextRun(new Date(unixMs))?.getTime()
}

/** What is wrong with a rule, for people; undefined when nothing is. */
export function cronProblem(rule: CronRule): string | undefined {
  try {
    timeAfter(rule, 0)
    return undefined
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    return `schedule "${rule.schedule}" in time zone "${rule.timeZone}": ${why}`
  }
}
