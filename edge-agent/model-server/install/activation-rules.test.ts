import { describe, expect, it } from 'vitest'

import { type Candidate, canActivate, advanceWindow } from './activation-rules.ts'

const RULES = { window: undefined, confirm: false }
const CLOSED = { opensInSeconds: 60, lastsSeconds: 600 }
const OPEN = { opensInSeconds: 0, lastsSeconds: 600 }

describe('canActivate', () => {
  const cases: { name: string; given: Partial<Candidate>; want: boolean }[] = [
    { name: 'without rules', given: {}, want: true },
    { name: 'with empty rules', given: { rules: RULES }, want: true },
    { name: 'inside the window', given: { rules: { ...RULES, window: OPEN } }, want: true },
    { name: 'before the shadow trial is complete', given: { rules: RULES, isTried: false }, want: false },
    { name: 'before the window', given: { rules: { ...RULES, window: CLOSED } }, want: false },
    {
      name: 'after the window',
      given: { rules: { ...RULES, window: { opensInSeconds: 0, lastsSeconds: 0 } } },
      want: false,
    },
    { name: 'before confirmation', given: { rules: { ...RULES, confirm: true } }, want: false },
    {
      name: 'when a different version is confirmed',
      given: { rules: { ...RULES, confirm: true }, localOverride: { confirmed: '2-1' } },
      want: false,
    },
    {
      name: 'after confirmation',
      given: { rules: { ...RULES, confirm: true }, localOverride: { confirmed: '3-1' } },
      want: true,
    },
    {
      name: 'after confirmation but before the window',
      given: { rules: { ...RULES, confirm: true, window: CLOSED }, localOverride: { confirmed: '3-1' } },
      want: false,
    },
    {
      name: 'for a rollback, regardless of window and confirmation',
      given: { isGoingBack: true, rules: { ...RULES, confirm: true, window: CLOSED } },
      want: true,
    },
    { name: 'while the model is on hold', given: { localOverride: { heldSinceUnixMs: 1 } }, want: false },
    {
      name: 'for a rollback while the model is on hold',
      given: { isGoingBack: true, localOverride: { heldSinceUnixMs: 1 } },
      want: false,
    },
  ]
  it.each(cases)('$name: returns $want', ({ given, want }) => {
    const candidate = {
      name: '3-1',
      isGoingBack: false,
      isTried: true,
      rules: undefined,
      localOverride: {},
      ...given,
    }
    expect(canActivate(candidate)).toBe(want)
  })
})

it.each([
  { seconds: 0, want: { opensInSeconds: 60, lastsSeconds: 600 } },
  { seconds: 59, want: { opensInSeconds: 1, lastsSeconds: 600 } },
  { seconds: 60, want: { opensInSeconds: 0, lastsSeconds: 600 } },
  { seconds: 659, want: { opensInSeconds: 0, lastsSeconds: 1 } },
  { seconds: 9_999, want: { opensInSeconds: 0, lastsSeconds: 0 } },
])('advances a window that opens in one minute (elapsed: $seconds s)', ({ seconds, want }) => {
  expect(advanceWindow(CLOSED, seconds)).toEqual(want)
})
