import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { parseNumber, splitCells } from './parse-cell.ts'
import { AMBIGUOUS, CERTAIN } from './decimal-marks.ts'

describe('splitCells', () => {
  it('round-trips arbitrary quoted cells', async () => {
    const cell = fc.string().map((text) => text.replaceAll(/[\r\n]/g, ''))
    await fc.assert(
      fc.property(fc.array(cell, { minLength: 1, maxLength: 8 }), (cells) => {
        const line = cells.map((text) => `"${text.replaceAll('"', '""')}"`).join(',')
        expect(splitCells(line)).toEqual(cells)
      }),
    )
  })

  it.each([
    { line: 'a,b', want: ['a', 'b'] },
    { line: ',', want: ['', ''] },
    { line: '"a,b",c', want: ['a,b', 'c'] },
    { line: '"",x', want: ['', 'x'] },
    { line: 'x,""', want: ['x', ''] },
    { line: '"x",', want: ['x', ''] },
    { line: '5" pipe,"b"', want: ['5" pipe', 'b'] },
    { line: '"x", "y" ,z', want: ['x', 'y', 'z'] },
  ])('splits $line', ({ line, want }) => {
    expect(splitCells(line)).toEqual(want)
  })

  it.each(['"a', '"a"b', ' "a', '"a""'])('rejects the malformed quoting in %s', (line) => {
    expect(splitCells(line)).toBeUndefined()
  })
})

describe('parseNumber', () => {
  it.each([
    { cell: '12', value: 12, use: 0 },
    { cell: ' 1.25 ', value: 1.25, mark: '.', use: CERTAIN },
    { cell: '1,25', value: 1.25, mark: ',', use: CERTAIN },
    { cell: '-1,5e2', value: -150, mark: ',', use: CERTAIN },
    { cell: '0.125', value: 0.125, mark: '.', use: CERTAIN },
    { cell: '1234.125', value: 1234.125, mark: '.', use: CERTAIN },
    { cell: '1.250', value: 1.25, mark: '.', use: AMBIGUOUS },
    { cell: '1,250', value: 1.25, mark: ',', use: AMBIGUOUS },
    { cell: '1.234.567', value: 1234567, mark: ',', use: CERTAIN },
    { cell: '1,234,567', value: 1234567, mark: '.', use: CERTAIN },
    { cell: '1.234,5', value: 1234.5, mark: ',', use: CERTAIN },
    { cell: '-1,234.5', value: -1234.5, mark: '.', use: CERTAIN },
    { cell: '\u22121.5', value: -1.5, mark: '.', use: CERTAIN },
    { cell: '\uFF11\uFF12.\uFF15', value: 12.5, mark: '.', use: CERTAIN },
    { cell: '1 234 567', value: 1234567, use: 0 },
    { cell: '-1\u202F234,5', value: -1234.5, mark: ',', use: CERTAIN },
    { cell: '(12.5)', value: -12.5, mark: '.', use: CERTAIN },
    { cell: '12,5-', value: -12.5, mark: ',', use: CERTAIN },
    { cell: 'True', value: 1, use: 0 },
    { cell: 'FALSE', value: 0, use: 0 },
    { cell: "1'234.25", value: 1234.25, mark: '.', use: CERTAIN },
  ])('parses $cell', ({ cell, ...want }) => {
    expect(parseNumber(cell)).toEqual(want)
  })

  it.each([
    '',
    '.',
    '-',
    '1e',
    '1,2,3',
    '1.2.3',
    '12.34,5',
    '1,234,56',
    '1 2',
    '12 34',
    '0 123',
    '1 234 5',
    '10²',
    '0x10',
    'NaN',
    '1e39',
  ])('rejects %j', (cell) => {
    expect(parseNumber(cell)).toBeUndefined()
  })
})
