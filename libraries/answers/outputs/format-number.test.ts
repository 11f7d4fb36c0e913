import { expect, it } from 'vitest'
import { someNumbers } from '#training/testdata/models.ts'
import { formatNumber } from './format-number.ts'

it.each([
  [Math.fround(0.1), '0.1'],
  [Math.fround(-1234.5678), '-1234.5677'],
  [Math.fround(3e-30), '3e-30'],
  [16_777_216, '16777216'],
  [0, '0'],
  [0.1234567890123, '0.1234567890123'],
])('writes the number %d as %s', (value, cell) => {
  expect(formatNumber(value)).toBe(cell)
})

it('loses no bit of a float32 number', () => {
  const values = someNumbers(2000).map((value, at) => Math.fround(value * 10 ** ((at % 70) - 35)))
  expect(values.map((value) => Math.fround(Number(formatNumber(value))))).toEqual(values)
})
