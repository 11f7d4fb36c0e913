import { expect, it } from 'vitest'

import { hasLongInteger, quoteLongIntegers, writeInteger } from './long-integers.ts'

it.each([
  {
    json: '[9007199254740993,-9007199254740993 , 12]',
    want: '["9007199254740993","-9007199254740993" , 12]',
  },
  {
    json: '["a,9007199254740993,b", "\\"", 9007199254740993]',
    want: '["a,9007199254740993,b", "\\"", "9007199254740993"]',
  },
  { json: '[0.12345678901234567, 12345678901234567.5, 12345678901234567e2]' },
])('quotes only the long integers in $json', ({ json, want = json }) => {
  expect(quoteLongIntegers(json)).toBe(want)
})

it('serializes 64-bit integers without losing digits', () => {
  expect(JSON.stringify([2n ** 53n + 1n, -(2n ** 63n), 5n].map(writeInteger))).toBe(
    '[9007199254740993,-9223372036854775808,5]',
  )
})

it.each([
  { values: [1, 2 ** 53], depth: 1, want: true },
  { values: [[1], [2 ** 53]], depth: 2, want: true },
  { values: [1, 2 ** 53 - 1, '9007199254740993'], depth: 1, want: false },
  { values: [[[2 ** 53]]], depth: 2, want: false },
])('hasLongInteger returns $want (values: $values, depth: $depth)', ({ values, depth, want }) => {
  expect(hasLongInteger(values, depth)).toBe(want)
})
