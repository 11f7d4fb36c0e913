import { expect, it } from 'vitest'
import { cronProblem, timeAfter } from './cron.ts'

const AT_TWO = { schedule: '0 2 * * *', timeZone: 'Europe/Vienna' }

it.each([
  { after: '2026-01-10T00:30:00Z', next: '2026-01-10T01:00:00Z' },
  { after: '2026-01-10T01:00:00Z', next: '2026-01-11T01:00:00Z' },
  // In summer the same time of day is an hour earlier.
  { after: '2026-07-10T00:30:00Z', next: '2026-07-11T00:00:00Z' },
  // There is no such time in this night.
  { after: '2026-03-28T12:00:00Z', next: '2026-03-29T01:00:00Z' },
  // And here it comes twice.
  { after: '2026-10-25T00:00:00Z', next: '2026-10-26T01:00:00Z' },
])('after $after two in the morning in Vienna is next at $next', ({ after, next }) => {
  expect(timeAfter(AT_TWO, Date.parse(after))).toBe(Date.parse(next))
})

it('finds no time for a day that no month has', () => {
  expect(timeAfter({ schedule: '0 0 30 2 *', timeZone: 'UTC' }, 0)).toBeUndefined()
})

it.each([
  { rule: AT_TWO, says: undefined },
  { rule: { ...AT_TWO, schedule: '0 25 * * *' }, says: /schedule "0 25 \* \* \*"/ },
  { rule: { ...AT_TWO, timeZone: 'Europe/Vienne' }, says: /time zone "Europe\/Vienne"/ },
  { rule: { ...AT_TWO, schedule: '0 0 2 * * *' }, says: /schedule/ },
])('says what is wrong with $rule.schedule in $rule.timeZone', ({ rule, says }) => {
  const problem = cronProblem(rule)
  if (says) expect(problem).toMatch(says)
  else expect(problem).toBeUndefined()
})
