import { describe, expect, it } from 'vitest'

import { type Candidate, mayTakeOver, windowAfter } from './switch-rules.ts'

const RULES = { window: undefined, confirm: false }
const CLOSED = { opensInSeconds: 60, lastsSeconds: 600 }
const OPEN = { opensInSeconds: 0, lastsSeconds: 600 }

describe('a version that was tried', () => {
  const cases: { name: string; given: Partial<Candidate>; want: boolean }[] = [
    { name: 'without rules', given: {}, want: true },
    { name: 'with rules that ask for nothing', given: { rules: RULES }, want: true },
    { name: 'in its window', given: { rules: { ...RULES, window: OPEN } }, want: true },
    { name: 'that has to answer unseen first', given: { rules: RULES, isTried: false }, want: false },
    { name: 'before its window', given: { rules: { ...RULES, window: CLOSED } }, want: false },
    {
      name: 'after its window',
      given: { rules: { ...RULES, window: { opensInSeconds: 0, lastsSeconds: 0 } } },
      want: false,
    },
    { name: 'before its owner has confirmed it', given: { rules: { ...RULES, confirm: true } }, want: false },
    {
      name: 'when its owner has confirmed another one',
      given: { rules: { ...RULES, confirm: true }, word: { confirmed: '2-1' } },
      want: false,
    },
    {
      name: 'once its owner has confirmed it',
      given: { rules: { ...RULES, confirm: true }, word: { confirmed: '3-1' } },
      want: true,
    },
    {
      name: 'that its owner has confirmed before its window',
      given: { rules: { ...RULES, confirm: true, window: CLOSED }, word: { confirmed: '3-1' } },
      want: false,
    },
    {
      name: 'that was there before, whatever the window and the confirmation',
      given: { isGoingBack: true, rules: { ...RULES, confirm: true, window: CLOSED } },
      want: true,
    },
    { name: 'while its owner holds the node', given: { word: { heldSinceUnixMs: 1 } }, want: false },
    {
      name: 'that was there before, while the node is held',
      given: { isGoingBack: true, word: { heldSinceUnixMs: 1 } },
      want: false,
    },
  ]
  it.each(cases)('$name: takes over $want', ({ given, want }) => {
    const candidate = {
      name: '3-1',
      isGoingBack: false,
      isTried: true,
      rules: undefined,
      word: {},
      ...given,
    }
    expect(mayTakeOver(candidate)).toBe(want)
  })
})

it.each([
  { seconds: 0, want: { opensInSeconds: 60, lastsSeconds: 600 } },
  { seconds: 59, want: { opensInSeconds: 1, lastsSeconds: 600 } },
  { seconds: 60, want: { opensInSeconds: 0, lastsSeconds: 600 } },
  { seconds: 659, want: { opensInSeconds: 0, lastsSeconds: 1 } },
  { seconds: 9_999, want: { opensInSeconds: 0, lastsSeconds: 0 } },
])('a window that opens in a minute, $seconds s later', ({ seconds, want }) => {
  expect(windowAfter(CLOSED, seconds)).toEqual(want)
})
