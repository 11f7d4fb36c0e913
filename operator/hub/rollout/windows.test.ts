import { expect, it } from 'vitest'
import { windowAt, type WindowRule } from './windows.ts'

const AT_TWO: WindowRule = { schedule: '0 2 * * *', durationSeconds: 10_800, timeZone: 'Europe/Vienna' }
const at = (text: string): number => Date.parse(text)

it.each([
  { now: '2026-01-10T00:30:00Z', opens: '2026-01-10T01:00:00Z', closes: '2026-01-10T04:00:00Z' },
  { now: '2026-01-10T01:00:00Z', opens: '2026-01-10T01:00:00Z', closes: '2026-01-10T04:00:00Z' },
  { now: '2026-01-10T03:59:59Z', opens: '2026-01-10T01:00:00Z', closes: '2026-01-10T04:00:00Z' },
  { now: '2026-01-10T04:00:00Z', opens: '2026-01-11T01:00:00Z', closes: '2026-01-11T04:00:00Z' },
  // In summer the same time of day is an hour earlier.
  { now: '2026-07-10T00:30:00Z', opens: '2026-07-10T00:00:00Z', closes: '2026-07-10T03:00:00Z' },
])('at $now the window of 02:00 in Vienna opens at $opens', ({ now, opens, closes }) => {
  expect(windowAt([AT_TWO], at(now))).toEqual({ opensMs: at(opens), closesMs: at(closes) })
})

it('takes the one that is open for longest, else the one that opens next', () => {
  const noon = { schedule: '0 12 * * *', durationSeconds: 600, timeZone: 'UTC' }
  const lunch = { schedule: '30 11 * * *', durationSeconds: 7_200, timeZone: 'UTC' }
  expect(windowAt([noon, lunch], at('2026-01-10T12:05:00Z'))?.closesMs).toBe(at('2026-01-10T13:30:00Z'))
  expect(windowAt([noon, lunch], at('2026-01-10T10:00:00Z'))?.opensMs).toBe(at('2026-01-10T11:30:00Z'))
})
