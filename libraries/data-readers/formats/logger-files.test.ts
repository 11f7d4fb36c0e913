// Tests times, workbooks and JSON arrays, and the shapes of files that loggers write. All values are invented.
import { describe, expect, it } from 'vitest'

import { readSamples } from '../testing/read-file.ts'
import { TimeParser } from '../time/parse-time.ts'
import { toSheet, workbook } from './testing/workbook.ts'
import { zip } from './testing/zip.ts'

const EIGHT = '2026-03-01T08:05:03.000Z'

describe('times', () => {
  const parser = (settings: object) =>
    new TimeParser({ column: 't', format: 'Auto', timeZone: 'UTC', ...settings })
  it.each([
    ['01.03.26 08:05:03', {}],
    ['1.3.26 8:5:3', { format: 'MonthFirst' }],
    ['03/01/26 08:05:03 AM', { format: 'MonthFirst' }],
    ['1-3-26 8:05:03', { format: 'DayFirst' }],
    ['01-Mar-26 08:05:03', {}],
    ['01/Mar/26:09:05:03 +0100', {}],
    ['Mar 1, 26 08:05:03', {}],
    ['2026/3/1 8:5:3', {}],
    ['Sun Mar  1 08:05:03 2026', {}],
    ['Sun Mar  1 08:05:03 UTC 2026', { timeZone: 'Asia/Tokyo' }],
    ['46082.378506944', { format: 'Excel', timeZone: 'Europe/Berlin' }],
    ['2026-03-01T08:05:03', { pattern: '%d.%m.%y' }],
    ['260301_080503', { pattern: '%y%m%d_%H%M%S' }],
    ['2026 060 (8.5.3 am)', { pattern: '%Y %j (%-I.%M.%S %p)' }],
    ['2026-03-01 09:05:03 CET', { pattern: '%F %T %Z', timeZone: 'Europe/Berlin' }],
    ['2026年3月1日 17:05:03.0+09:00', { pattern: '%Y年%m月%d日 %T.%f%z' }],
  ])('reads %s with %j', (text, settings) => {
    expect(parser(settings).read(text)).toBe(Date.parse(EIGHT))
  })

  it('reads 69 as 1969, and 68 as 2068', () => {
    expect(['1.1.69', '1.1.68'].map((text) => parser({}).read(text))).toEqual([
      Date.UTC(1969, 0),
      Date.UTC(2068, 0),
    ])
  })

  it.each([
    ['13/01/26 08:00', {}, 'may begin with the day or with the month'],
    ['1 Mar 08:05:03', {}, 'is not a valid time'],
    ['Mar 1 08:05:03', {}, 'is not a valid time'],
    ['26-02-30', { pattern: '%y-%m-%d' }, 'time.pattern'],
    ['2026 366', { pattern: '%Y %j' }, 'time.pattern'],
  ])('does not guess %s', (text, settings, what) => {
    expect(parser(settings).read(text)).toBeUndefined()
    expect(parser(settings).diagnose(text).what).toContain(what)
  })

  it.each(['02.03.20', '02.03.2026 08:3'])('skips a last line that is cut off at %s', async (end) => {
    const read = await readSamples(`a,y,t\n1,1,01.03.2026 08:05:03\n2,2,${end}`, { time: { column: 't' } })
    expect(read).toMatchObject({ times: [EIGHT], skipped: { brokenLine: 1 } })
  })
})

describe('loggers', () => {
  it.each([
    [
      'HOBOware',
      '\uFEFF"Plot Title: Cave"\r\n"#","t","a","y","Stopped"\r\n1,03/01/26 08:05:03 AM,1.50,2,\r\n',
      { time: { column: 't', format: 'MonthFirst' } },
    ],
    [
      'Campbell TOA5',
      '"TOA5","CR6"\n"t","RECORD","a","y"\n"TS","RN","",""\n"","","Smp","Smp"\n"2026-03-01 08:00:00",0,"NAN","NAN"\n"2026-03-01 08:05:03",1,1.5,2\n',
      { time: { column: 't' }, columns: [{ name: '*' }] },
    ],
    [
      'LabVIEW',
      'LabVIEW Measurement\t\n***End_of_Header***\t\nX_Value\ta\tX_Value\ty\tComment\n0.0\t1.5\t0.0\t2.0\n',
      {},
    ],
    [
      'WinCC',
      '"VarName";"t";"VarValue";"Validity"\n"a";"01.03.26 8:05:00";1,5;1\n"y";"01.03.26 8:05:03";2;1\n"$RT_OFF$";"01.03.26 9:00:00";0;2\n"$RT_COUNT$";3;;;\n',
      {
        time: { column: 't' },
        longForm: { tagColumn: 'VarName', valueColumn: 'VarValue' },
        columns: [{ name: 'a', carryForwardSeconds: 9 }],
      },
    ],
  ])('reads a file of %s', async (_, text, settings) => {
    expect(await readSamples(text, settings)).toMatchObject({ x: [1.5], y: [2] })
  })

  it('rejects a repeated name that the model uses, until it is renamed', async () => {
    await expect(readSamples('a,y,a\n1,2,3\n')).rejects.toThrow('columns 1 and 3 the same name')
    expect((await readSamples('b,y,b\n1,2,3\n', { rename: { b: 'a' } })).x).toEqual([1])
  })

  it.each([
    ['HDF5', Buffer.from('\x89HDF\r\n\x1a\n', 'latin1')],
    ['TDMS', 'TDSm\x0e\0\0\0'],
    ['DICOM', `${'\0'.repeat(128)}DICM\x02\0`],
    ['Ogg', 'OggS\0\x02'],
    ['ZIP', zip({ 'a.csv': Buffer.from('a,y\n1,2\n') })],
  ])('names %s and a way to convert it', async (name, content) => {
    await expect(readSamples(content)).rejects.toThrow(
      new RegExp(`it is an? ${name} \\w+; (convert|unpack) it`),
    )
  })
})

describe('workbooks', () => {
  const table = (value: number): string =>
    toSheet([['Report'], [], ['a', 'y'], ['kW', 'bar'], [value, 1234, null, 'a remark']])

  it('reads the first sheet or the named one, below its title', async () => {
    const file = workbook({ First: table(1.125), 'R&amp;&#x44;': table(2) })
    const first = await readSamples(file)
    expect(first).toMatchObject({ x: [1.125], y: [1234], skipped: { preamble: 1, units: 1 } })
    expect(first.notes).toMatch(
      /^only the first visible of its 2 sheets.*\n1 rows have cells to the right.*$/,
    )
    expect((await readSamples(file, { sheet: 'r&d' })).x).toEqual([2])
    await expect(readSamples(file, { sheet: 'Third' })).rejects.toThrow(
      'none of its 2 sheets is named "Third"',
    )
  })

  it('reads dates by their style, and shared strings without phonetic hints', async () => {
    const rows =
      '<row><c r="B1" t="s"><v>0</v></c><c t="s"><v>1</v></c><c r="AA1" t="str"><v>y</v></c></row><row r="9"><c r="B9" s="1"><v>46082.336840278</v></c><c s="2"><f>1+1</f><v>2</v></c><c r="AA9" s="3"><v>1.5</v></c></row>'
    const file = workbook(
      { Data: rows },
      {
        'xl/sharedStrings.xml':
          '<sst><si><r><t>ti</t></r><r><t>me</t></r></si><si><t>a</t><rPh><t>x</t></rPh></si></sst>',
        'xl/styles.xml':
          '<styleSheet><numFmt numFmtId="164" formatCode="[Red]0 &quot;days&quot;"/><cellXfs><xf numFmtId="0"/><xf numFmtId="22"/><xf numFmtId="164"/><xf numFmtId="46"/></cellXfs></styleSheet>',
      },
    )
    expect(await readSamples(file, { time: { column: 'time' } })).toMatchObject({
      times: [EIGHT],
      x: [2],
      y: [129_600],
    })
  })

  it('reads a duration as a time of day where the manifest expects one', async () => {
    const rows = toSheet([
      ['day', 'clock', 'a', 'y'],
      ['2026-03-01', 0.336840278, '1', '2'],
    ])
    const file = workbook({ Data: rows }, { 'xl/styles.xml': '<cellXfs><xf numFmtId="46"/></cellXfs>' })
    expect((await readSamples(file, { time: { column: 'day', timeOfDayColumn: 'clock' } })).times).toEqual([
      EIGHT,
    ])
  })

  const HEADER = toSheet([['a', 'y', 'text']])
  it.each([
    [
      'repeated rows',
      () => workbook({ Data: HEADER + '<row/>'.repeat(4e6) }),
      'unpacks to more than 16777216 bytes',
    ],
    [
      'a repeated shared string',
      () =>
        workbook(
          { Data: HEADER + '<row><c><v>1</v></c><c><v>1</v></c><c t="s"><v>0</v></c></row>'.repeat(1e4) },
          { 'xl/sharedStrings.xml': `<si><t>${'x'.repeat(30_000)}</t></si>` },
        ),
      'unpacks to more than',
    ],
    ['an endless tag', () => workbook({ Data: `<row a="${'x'.repeat(2e6)}"/>` }), 'not a valid Excel file'],
    [
      'a far row',
      () => workbook({ Data: `${HEADER}<row r="999999999"><c><v>1</v></c></row>` }),
      'not a valid Excel file',
    ],
  ])('rejects %s', async (_, create, message) => {
    await expect(readSamples(create())).rejects.toThrow(message)
  })
})

describe('JSON arrays', () => {
  it.each([
    '\uFEFF[{"a":1,"y":2,"s":"],\\"{"},\r\n{"a":3,"y":4}]',
    '[{"a":1,"y":2}]\n[{"a":3,"y":4}]',
    '[{"a":1,"y":2},{"a":3,"y":4},',
    '[[{"a":1,"y":2}],[],[{"a":3,"y":4}]]',
  ])('reads %j', async (text) => {
    expect(await readSamples(text)).toMatchObject({ x: [1, 3], y: [2, 4] })
  })

  it.each(['[{"a":1,"y":2},{"a":3,"y":4,{"a":5,"y":6}]', '[{"a":1,"y":2},{"a:3,"y":4},{"a":5,"y":6}]'])(
    'does not lose the rest of %s',
    async (text) => {
      await expect(readSamples(text)).rejects.toThrow('not a valid JSON array from row 2 on')
    },
  )

  it('still reads JSON lines whose first line is cut at a list', async () => {
    expect((await readSamples('[{"b":1}],"y":2}\n{"a":3,"y":4}\n')).x).toEqual([3])
  })
})
