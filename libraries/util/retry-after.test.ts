import { expect, it } from 'vitest'
import { readRetryAfterMs } from './retry-after.ts'

const SENT = 'Wed, 21 Oct 2026 07:28:00 GMT'
const LATER = 'Wed, 21 Oct 2026 07:28:30 GMT'

it.each([
  ['seconds', '12', 12_000],
  ['a fraction of a second', '0.5', 500],
  ['a date', LATER, 30_000],
  ['a date of RFC 850', 'Wednesday, 21-Oct-26 07:28:30 GMT', 30_000],
  ['a date of asctime', 'Wed Oct 21 07:28:30 2026', 30_000],
])('reads a wait that is given as %s', (_what, value, waitMs) => {
  expect(readRetryAfterMs({ 'retry-after': value, date: SENT })).toBe(waitMs)
})

it.each([
  undefined,
  '',
  '0',
  '-1',
  '-2030',
  'soon',
  '1e3',
  '1234567890',
  SENT,
  'Tue, 20 Oct 2026 07:28:00 GMT',
])('finds no wait in %j', (value) => {
  expect(readRetryAfterMs({ 'retry-after': value, date: SENT })).toBeUndefined()
})

it.each([
  ["the server's date, even if the local clock differs", SENT, 0, 30_000],
  ['the local clock if the response has no date', undefined, Date.parse(SENT) + 10_000, 20_000],
  ['nothing if neither is known', undefined, undefined, undefined],
])('compares a date with %s', (_what, date, nowMs, waitMs) => {
  expect(readRetryAfterMs({ 'retry-after': LATER, date }, nowMs)).toBe(waitMs)
})
