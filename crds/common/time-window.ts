// A recurring window of time. util/cron/windows.ts finds its occurrences.
import * as z from 'zod'
import { TimeZone } from '../device-profile/data-time.ts'
import { CronSchedule } from './cron.ts'
import { seconds } from './rules.ts'

export const TimeWindow = z.object({
  schedule: CronSchedule.describe(
    'When the window opens, in CronJob syntax: five fields, or a descriptor such as @daily.',
  ),
  durationSeconds: seconds(60, 604800).describe('How long it stays open.'),
  timeZone: TimeZone.default('UTC').describe('IANA time zone of the schedule, such as Europe/Vienna.'),
})
