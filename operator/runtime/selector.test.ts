import { expect, it } from 'vitest'
import { matchesSelector } from './selector.ts'

const labels = { zone: 'a', tier: 'edge' }

it.each([
  { name: 'an absent selector matches everything', selector: undefined, want: true },
  { name: 'an empty selector matches everything', selector: {}, want: true },
  { name: 'matchLabels matches an equal value', selector: { matchLabels: { zone: 'a' } }, want: true },
  { name: 'matchLabels rejects a different value', selector: { matchLabels: { zone: 'b' } }, want: false },
  {
    name: 'matchLabels requires every label to match',
    selector: { matchLabels: { zone: 'a', tier: 'cloud' } },
    want: false,
  },
  {
    name: 'In matches a listed value',
    selector: { matchExpressions: [{ key: 'zone', operator: 'In' as const, values: ['a', 'b'] }] },
    want: true,
  },
  {
    name: 'In rejects a missing label',
    selector: { matchExpressions: [{ key: 'x', operator: 'In' as const, values: ['a'] }] },
    want: false,
  },
  {
    name: 'NotIn matches a missing label',
    selector: { matchExpressions: [{ key: 'x', operator: 'NotIn' as const, values: ['a'] }] },
    want: true,
  },
  {
    name: 'NotIn rejects a listed value',
    selector: { matchExpressions: [{ key: 'zone', operator: 'NotIn' as const, values: ['a'] }] },
    want: false,
  },
  {
    name: 'Exists matches an existing label',
    selector: { matchExpressions: [{ key: 'zone', operator: 'Exists' as const }] },
    want: true,
  },
  {
    name: 'DoesNotExist rejects an existing label',
    selector: { matchExpressions: [{ key: 'zone', operator: 'DoesNotExist' as const }] },
    want: false,
  },
])('label selector: $name', ({ selector, want }) => {
  expect(matchesSelector(selector, labels)).toBe(want)
})
