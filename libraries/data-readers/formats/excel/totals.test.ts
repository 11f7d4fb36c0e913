import { expect, it } from 'vitest'

import { readSamples } from '../../testing/read-file.ts'
import { toSheet, workbook } from '../testing/workbook.ts'

const DATA = toSheet([
  ['a', 'y'],
  [1, 10],
  [2, 20],
  [3, 30],
])
const formula = (text: string, value = 6): string => `<c><f>${text}</f><v>${value}</v></c>`
const number = '<c><v>6</v></c>'
const copy = '<c><f t="shared" si="0"/><v>60</v></c>'
const table = (attributes: string) => ({
  'xl/_rels/0.xml.rels':
    '<Relationships><Relationship Type="x/table" Target="tables/1.xml"/></Relationships>',
  'xl/tables/1.xml': `<table ${attributes}/>`,
})

it.each<[string, string, boolean, Record<string, string>?]>([
  ['AutoSum', formula('SUM(A2:A4)') + formula('SUM(B2:B4)'), true],
  ['a shared formula', `<c><f t="shared" si="0">SUBTOTAL(9,A$2:A$4)</f><v>6</v></c>${copy}`, true],
  ['a deviation', formula('_xlfn.STDEV.S(A2:A4)') + formula('1+1'), true],
  ['an average beside a formula that is filled down', number + formula('AVERAGE(B2:B4)') + copy, false],
  ['added subtotals', formula('A2+A4') + formula('B2+B4'), true],
  ['a rounded average', formula('ROUND(AVERAGE($A$2:$A$4),1)') + formula('1+1'), true],
  [
    "a table's totals row",
    number + formula('SUBTOTAL(109,T[y])'),
    true,
    table('ref="A1:B5" totalsRowCount="1"'),
  ],
  ['a quotient of aggregates', formula('SUM(A2:A4)/COUNT(A2:A4)') + formula('1+1'), true],
  ['a guarded average', formula('IFERROR(ROUND(AVERAGE(A2:A4),1),"")') + formula('1+1'), true],
  ['a gap between two rows', formula('AVERAGE(A4,A6)') + formula('AVERAGE(B4,B6)'), false],
  [
    'a row beside the sums of a side table',
    number + number + ['C', 'D', 'E'].map((name) => formula(`SUM(${name}2:${name}4)`)).join(''),
    false,
  ],
  [
    "a table's totals row with a cell beside it",
    number + formula('SUBTOTAL(101,T[y])') + number,
    true,
    table('ref="A1:B5" totalsRowCount="1"'),
  ],
  ["a table's last row", number + number, false, table('ref="A1:B5"')],
  [
    'a row beside the totals of another table',
    number + number,
    false,
    table('ref="D1:E5" totalsRowCount="1"'),
  ],
  ['a gap that is filled with an average', number + formula('AVERAGE(B2:B4)'), false],
  ['a counter and a running sum', formula('A4+1') + formula('SUM(A$2:A5)'), false],
  ['sums of another sheet', formula('SUM(Raw!A2:A4)') + formula("SUM('Raw data'!B2:B4)"), false],
  ['a row number', formula('MAX(A$1:A4)+1') + formula('COUNTA(B$1:B4)'), false],
  ['a stock', formula('Raw!A5') + formula('IF(ISNUMBER(B4),MAX(0,B4+A5),50)'), false],
  ['a limit on the previous value', formula('MAX(A4,0)') + formula('MIN(B4+1,99)'), false],
])('knows whether %s is a total', async (_, cells, isTotal, parts) => {
  const { y, skipped } = await readSamples(workbook({ Data: `${DATA}<row>${cells}</row>` }, parts))
  expect([y.length, skipped]).toEqual(isTotal ? [3, { totals: 1 }] : [4, {}])
})

it('skips the subtotals of a typed year', async () => {
  const head = toSheet([
    ['a', 'y', 'z'],
    [1, 10, 1],
    [2, 20, 2],
  ])
  const cells = number + formula('SUBTOTAL(9,B2:B3)') + formula('SUBTOTAL(9,C2:C3)')
  expect((await readSamples(workbook({ Data: `${head}<row>${cells}</row>` }))).skipped).toEqual({ totals: 1 })
})

it('reads a sheet whose table definition is damaged, and says so', async () => {
  const { y, notes } = await readSamples(workbook({ Data: DATA }, table('ref="A1:B4"><tableColumn')))
  expect(y).toHaveLength(3)
  expect(notes).toContain('table definitions are damaged')
})
