import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { CronSchedule } from '#crds/common/cron.ts'
import { validateCronRule, nextRunAfter } from './cron.ts'

const AT_TWO = { schedule: '0 2 * * *', timeZone: 'Europe/Vienna' }

it.each([
  { after: '2026-01-10T00:30:00Z', next: '2026-01-10T01:00:00Z' },
  { after: '2026-01-10T01:00:00Z', next: '2026-01-11T01:00:00Z' },
  // Daylight saving time: the same local time is an hour earlier in UTC.
  { after: '2026-07-10T00:30:00Z', next: '2026-07-11T00:00:00Z' },
  // 02:00 is skipped on this night.
  { after: '2026-03-28T12:00:00Z', next: '2026-03-29T01:00:00Z' },
  // 02:00 occurs twice on this night.
  { after: '2026-10-25T00:00:00Z', next: '2026-10-26T01:00:00Z' },
])('finds the next 02:00 in Vienna (after: $after, next: $next)', ({ after, next }) => {
  expect(nextRunAfter(AT_TWO, Date.parse(after))).toBe(Date.parse(next))
})

it('returns undefined for a date that never occurs', () => {
  expect(nextRunAfter({ schedule: '0 0 30 2 *', timeZone: 'UTC' }, 0)).toBeUndefined()
})

it.each([
  { rule: AT_TWO, error: undefined },
  { rule: { ...AT_TWO, schedule: '0 25 * * *' }, error: /schedule "0 25 \* \* \*"/ },
  { rule: { ...AT_TWO, schedule: '0 22-2 * * *' }, error: /hour "22-2" ends before it starts/ },
  { rule: { ...AT_TWO, schedule: '@every 9999999h' }, error: /at most 292 years/ },
  { rule: { schedule: '@every 1h', timeZone: 'Vienna' }, error: /time zone "Vienna"/ },
  { rule: { ...AT_TWO, timeZone: 'Europe/Vienne' }, error: /time zone "Europe\/Vienne"/ },
  { rule: { ...AT_TWO, schedule: '0 0 2 * * *' }, error: /schedule/ },
])('validates schedule $rule.schedule in time zone $rule.timeZone', ({ rule, error }) => {
  const problem = validateCronRule(rule)
  if (error) expect(problem).toMatch(error)
  else expect(problem).toBeUndefined()
})

function nextTimes(schedule: string, afterMs: number, count: number): number[] {
  const next = nextRunAfter({ schedule: CronSchedule.parse(schedule), timeZone: 'UTC' }, afterMs)
  if (next === undefined) return []
  return count === 1 ? [next] : [next, ...nextTimes(schedule, next, count - 1)]
}

it('computes the same run times as a CronJob for 300 recorded schedules', () => {
  const lines = readFileSync(new URL('testdata/cron.tsv', import.meta.url), 'utf8')
    .trim()
    .split('\n')
  expect(lines).toHaveLength(300)
  for (const [schedule = '', ...seconds] of lines.map((line) => line.split('\t'))) {
    const [after = 0, ...times] = seconds.map((text) => Number(text) * 1000)
    expect(nextTimes(schedule, after, 3), schedule).toEqual(times)
  }
})

it.each([
  { schedule: '0 0 1 * */1', want: ['02-01T00:00', '03-01T00:00'] },
  { schedule: '0 0 */1 * mon', want: ['01-05T00:00', '01-12T00:00'] },
  { schedule: '0 0 1-31 * mon', want: ['01-02T00:00', '01-03T00:00'] },
  { schedule: '5/15 * ? * *', want: ['01-01T00:05', '01-01T00:20'] },
  { schedule: '*/90 * * * *', want: ['01-01T01:00', '01-01T02:00'] },
  { schedule: '@every 1h30m', want: ['01-01T01:30', '01-01T03:00'] },
  { schedule: '@every 168h', want: ['01-05T00:00', '01-12T00:00'] },
  // A CronJob rejects these two schedules, but release 0.2.0 accepted them.
  { schedule: '0 0 * * 7', want: ['01-04T00:00', '01-11T00:00'] },
  { schedule: '0 0 * * SAT-SUN', want: ['01-03T00:00', '01-04T00:00'] },
])('computes the run times in 2026 (schedule: $schedule, times: $want)', ({ schedule, want }) => {
  const times = want.map((time) => Date.parse(`2026-${time}Z`))
  expect(nextTimes(schedule, Date.UTC(2026, 0), 2)).toEqual(times)
})

it('starts @every intervals at midnight in the given time zone', () => {
  const next = nextRunAfter({ ...AT_TWO, schedule: '@every 24h' }, Date.UTC(2026, 0))
  expect(next).toBe(Date.parse('2026-01-01T23:00Z'))
})

it.each(['@reboot', '@DAILY', '@every 1d', '*/0 * * * *', 'TZ=UTC 0 0 * * *', '0 0 L * *', '00,'.repeat(33)])(
  'rejects %s, as a CronJob does',
  (schedule) => {
    expect(CronSchedule.safeParse(schedule).success).toBe(false)
  },
)
