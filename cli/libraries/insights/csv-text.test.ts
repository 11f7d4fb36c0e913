import { expect, it } from 'vitest'
import { formatText } from './csv-text.ts'

it.each([
  ['plain', 'plain'],
  ['', ''],
  ['Zoë', 'Zoë'],
  ['-12.5', '-12.5'],
  ['-.5E-3', '-.5E-3'],
  ['+1', '+1'],
  ['+', '+'],
  ['-', '-'],
  ['+A1', "'+A1"],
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
