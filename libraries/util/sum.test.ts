import { expect, it } from 'vitest'
import { sum, sumBy } from './sum.ts'

it.each([
  { values: [], expected: 0 },
  { values: [1, undefined, 2], expected: 3 },
  { values: new Set([4, 5]), expected: 9 },
  { values: Float64Array.of(1e16, 1, -1e16), expected: 0 },
  { values: [1, NaN], expected: NaN },
])('the sum of $values is $expected', ({ values, expected }) => {
  expect(sum(values)).toBe(expected)
})

it('sumBy adds one number for each item', () => {
  expect(sumBy([{ rows: 2 }, {}, { rows: 3 }], ({ rows }) => rows)).toBe(5)
})
