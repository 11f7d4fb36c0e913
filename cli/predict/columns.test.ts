import { expect, it } from 'vitest'
import { formatText } from '#insights/csv-text.ts'
import { someNumbers } from '#training/testdata/models.ts'
import { formatNumber } from './columns.ts'

it.each([
  ['plain', 'plain'],
  ['', ''],
  ['Zoë', 'Zoë'],
  ['-12.5', '-12.5'],
  ['-.5E-3', '-.5E-3'],
  ['-1,5', '"-1,5"'],
  ['a,"b"', '"a,""b"""'],
  ['=1+1', "'=1+1"],
  ['-1+1', "'-1+1"],
  ['+49 30', "'+49 30"],
  ['@SUM(A1)', "'@SUM(A1)"],
  ['a;=1', `"a;'=1"`],
  ['two\nlines', '"two\nlines"'],
  ['a\n=1\t +2', `"a\n'=1\t' +2"`],
  ['a\u200F\u001B', 'a\u200F\\u001b'],
])('writes the text %j as %j', (text, cell) => {
  expect(formatText(text)).toBe(cell)
})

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
