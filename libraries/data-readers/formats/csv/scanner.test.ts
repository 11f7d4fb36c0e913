import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { AMBIGUOUS, CERTAIN } from '../../table/decimal-marks.ts'
import type { MatrixBlock } from '../../table/matrix.ts'
import { RowScanner } from './scanner.ts'

const COLUMNS = 3

function createTarget(rows: number): MatrixBlock {
  return {
    values: new Float32Array(rows * COLUMNS),
    firstLabel: rows * COLUMNS,
    features: COLUMNS,
    labels: 0,
    row: 0,
    rows,
  }
}

const MARKS = ['.', ','].map((mark) => mark.charCodeAt(0))

function scan(text: string, { decimal = '.', known = CERTAIN | AMBIGUOUS, rows = 100 } = {}) {
  const scanner = new RowScanner({
    columns: Array.from({ length: COLUMNS }, (_, place) => ({ part: 'features' as const, place })),
    delimiter: ';'.charCodeAt(0),
    decimal: decimal.charCodeAt(0),
    quotedDecimals: MARKS,
  })
  scanner.knownUses = known
  const bytes = Buffer.from(text)
  const target = createTarget(rows)
  const end = scanner.scan(bytes, 0, bytes.length, target)
  return { values: [...target.values.subarray(0, target.row * COLUMNS)], rest: text.slice(end) }
}

const digits = (maxLength: number) => fc.stringMatching(new RegExp(`^\\d{1,${maxLength}}$`))
/** Short and long number strings, including ones whose last digit determines the rounding. */
const numberStrings = fc.oneof(
  fc.double({ noNaN: true, min: -3e38, max: 3e38 }).map(String),
  fc.double({ noNaN: true, min: -1e6, max: 1e6 }).map((value) => value.toFixed(3)),
  fc.float({ noNaN: true, noDefaultInfinity: true }).map((value) => value.toExponential(18)),
  fc
    .tuple(fc.constantFrom('', '-', '+'), digits(12), digits(20), fc.integer({ min: -30, max: 20 }))
    .map(([sign, whole, fraction, exponent]) => `${sign}${whole}.${fraction}e${exponent}`),
  // These numbers lie at or near the midpoint between two float32 values.
  fc
    .tuple(fc.integer({ min: 2 ** 24, max: 2 ** 25 }), fc.constantFrom('', '.0', '.00000000000000001'))
    .map(([value, end]) => `${value}${end}`),
)

describe('RowScanner', () => {
  it('parses numbers bit-identically to Number()', async () => {
    await fc.assert(
      fc.property(fc.tuple(numberStrings, numberStrings, numberStrings), (cells) => {
        expect(scan(`${cells.join(';')}\n`)).toEqual({
          values: cells.map((cell) => Math.fround(Number(cell))),
          rest: '',
        })
      }),
      { numRuns: 3000 },
    )
  })

  it.each(['\n', '\r\n', '\r', ';\n', ';;\r\n'])('reads rows that end in %j', (end) => {
    expect(scan(`1;-2.5; 3 ${end}4;.5;6.${end}`)).toEqual({ values: [1, -2.5, 3, 4, 0.5, 6], rest: '' })
  })

  it('reads quoted numbers with either decimal mark', () => {
    const known = (CERTAIN | AMBIGUOUS) * 5
    expect(scan('"1.25"; "-0,5" ;" 3 "\n', { known })).toEqual({ values: [1.25, -0.5, 3], rest: '' })
    for (const line of ['"1;2;3\n', '"1""";2;3\n', '"1"2;2;3\n', '"1,5";2;3\n'])
      expect(scan(line).rest).toBe(line)
  })

  it('reads decimal commas', () => {
    expect(scan('1,25;-0,5;3\n', { decimal: ',' }).values).toEqual([1.25, -0.5, 3])
  })

  it.each([
    '',
    '1;2\n',
    '1;2;3;4\n',
    '1;;3\n',
    '1;.;3\n',
    '1;-;3\n',
    '1;2e;3\n',
    '1;"2\n',
    '1;2,5;3\n',
    '1;2;3 x\n',
    '\n',
  ])('stops at a line that needs the slow path: %j', (line) => {
    expect(scan(`1;2;3\n${line}4;5;6\n`, { rows: 1 + Number(line !== '') })).toEqual({
      values: [1, 2, 3],
      rest: `${line}4;5;6\n`,
    })
  })

  it('stops at the first number that uses the decimal mark in a new way', () => {
    expect(scan('1;2;3\n1;2.5;3\n', { known: 0 }).rest).toBe('1;2.5;3\n')
    expect(scan('1;2.5;3\n1; +2.500;3\n', { known: CERTAIN }).rest).toBe('1; +2.500;3\n')
  })

  it('skips unused columns and maps classes to indices', () => {
    const scanner = new RowScanner({
      columns: [
        { part: 'nowhere', place: 0 },
        { part: 'features', place: 1 },
        {
          part: 'labels',
          place: 0,
          classes: new Map([
            ['Schnee', 0],
            ['Böen', 1],
            ['7', 2],
          ]),
        },
        { part: 'features', place: 0 },
      ],
      delimiter: ','.charCodeAt(0),
      decimal: '.'.charCodeAt(0),
      quotedDecimals: MARKS,
    })
    scanner.knownUses = CERTAIN
    const text = '2026-03-02T07:00,1,"Schnee",2\n,3, 7 ,4\n"1,234",5,Böen,6.5\n'
    const bytes = Buffer.from(`${text}1,2,8,3\n`)
    const target: MatrixBlock = {
      values: new Float32Array(13),
      firstLabel: 8,
      features: 2,
      labels: 1,
      row: 0,
      rows: 4,
    }
    expect(scanner.scan(bytes, 0, bytes.length, target)).toBe(Buffer.byteLength(text))
    expect([...target.values.subarray(0, 6)]).toEqual([2, 1, 4, 3, 6.5, 5])
    expect([...target.values.subarray(8, 11)]).toEqual([0, 2, 1])
  })
})
