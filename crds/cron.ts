// A cron schedule of five fields, as crontab and CronJobs have it.
import { matching } from './rules.ts'

/** Values, ranges and steps of them, such as 5, 1-5 or 8-18/2. */
const cronField = (value: string): string => {
  const part = `(${value}|([*]|${value}-${value})(/[1-9][0-9]?)?)`
  return `${part}(,${part})*`
}

const CRON_FIELDS = [
  '[0-5]?[0-9]',
  '([01]?[0-9]|2[0-3])',
  '(0?[1-9]|[12][0-9]|3[01])',
  '(0?[1-9]|1[0-2]|JAN|FEB|MAR|APR|MAY|JUN|JUL|AUG|SEP|OCT|NOV|DEC)',
  '([0-7]|SUN|MON|TUE|WED|THU|FRI|SAT)',
]

export const CronSchedule = matching(
  new RegExp(`^${CRON_FIELDS.map(cronField).join(' ')}$`),
  100,
  'a schedule of five fields: minute, hour, day of the month, month, day of the week; "0 2 * * *" is each night at two',
)
