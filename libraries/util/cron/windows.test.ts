import { expect, it } from 'vitest'
import { findWindow, type WindowRule } from './windows.ts'

const AT_TWO: WindowRule = { schedule: '0 2 * * *', durationSeconds: 10_800, timeZone: 'Europe/Vienna' }
const at = (text: string): number => Date.parse(text)

it.each([
  { now: '2026-01-10T00:30:00Z', opens: '2026-01-10T01:00:00Z', closes: '2026-01-10T04:00:00Z' },
  { now: '2026-01-10T01:00:00Z', opens: '2026-01-10T01:00:00Z', closes: '2026-01-10T04:00:00Z' },
  { now: '2026-01-10T03:59:59Z', opens: '2026-01-10T01:00:00Z', closes: '2026-01-10T04:00:00Z' },
  { now: '2026-01-10T04:00:00Z', opens: '2026-01-11T01:00:00Z', closes: '2026-01-11T04:00:00Z' },
  // With daylight saving time, the same local time is an hour earlier in UTC.
  { now: '2026-07-10T00:30:00Z', opens: '2026-07-10T00:00:00Z', closes: '2026-07-10T03:00:00Z' },
])('finds the window for 02:00 Vienna time (opens: $opens, now: $now)', ({ now, opens, closes }) => {
  expect(findWindow([AT_TWO], at(now))).toEqual({ opensMs: at(opens), closesMs: at(closes) })
})

it('picks the open window that closes last, or the next window if none is open', () => {
  const noon = { schedule: '0 12 * * *', durationSeconds: 600, timeZone: 'UTC' }
  const lunch = { schedule: '30 11 * * *', durationSeconds: 7_200, timeZone: 'UTC' }
  expect(findWindow([noon, lunch], at('2026-01-10T12:05:00Z'))?.closesMs).toBe(at('2026-01-10T13:30:00Z'))
  expect(findWindow([noon, lunch], at('2026-01-10T10:00:00Z'))?.opensMs).toBe(at('2026-01-10T11:30:00Z'))
})
