// DeviceProfile settings for file properties that cannot be auto-detected.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { type SampleTable, readTable } from '../../read.ts'
import type { TableSettings } from '../../table/settings.ts'

const LIMITS = { maximumBytes: 1e6, maximumRows: 1e5 }

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'settings-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

type Given = Partial<TableSettings>

async function read(content: string | Buffer, settings: Given): Promise<SampleTable> {
  const path = join(folder, 'rows.csv')
  await writeFile(path, content)
  return await readTable(path, settings.labelColumns ?? ['y'], { ...LIMITS, ...settings })
}

const readError = async (content: string, settings: Given): Promise<string> =>
  await read(content, settings).then(() => '', String)

describe('data set settings', () => {
  it.each<{ name: string; content: string | Buffer; settings: Given; rows: number[][] }>([
    {
      name: 'points as thousands separators',
      content: 'a,b,y\n1.234,950,0\n987,1.250,1\n',
      settings: { csv: { decimal: ',' } },
      rows: [
        [1234, 950, 0],
        [987, 1250, 1],
      ],
    },
    {
      name: 'quoted decimal commas and points as thousands separators',
      content: 'a,b,y\n"1,5","1.234",0\n2,"1.234,5",1\n',
      settings: { csv: { decimal: ',' } },
      rows: [
        [1.5, 1234, 0],
        [2, 1234.5, 1],
      ],
    },
    {
      name: 'decimal points and commas as thousands separators',
      content: 'a;b;y\n1.234;1,234;0\n',
      settings: { csv: { decimal: '.' } },
      rows: [[Math.fround(1.234), 1234, 0]],
    },
    {
      name: 'space-separated cells',
      content: '  a  b y\n 1.5   2 0\n"2" 3  1\n',
      settings: { csv: { delimiter: ' ' } },
      rows: [
        [1.5, 2, 0],
        [2, 3, 1],
      ],
    },
    {
      name: 'a delimiter that auto-detection would not pick',
      content: 'a,x;y\n1,5;0\n',
      settings: { csv: { delimiter: ';' } },
      rows: [[1.5, 0]],
    },
    {
      name: 'lines listed in skipLines',
      content: 'a,b,y\ndegC,mm/s,\n1,2,0\n3,4,1\n5,6,0\n',
      settings: { csv: { skipLines: [2, 4] } },
      rows: [
        [1, 2, 0],
        [5, 6, 0],
      ],
    },
    {
      name: 'remarks',
      content: '!a,b,y\na,b,y\n1,2,0\n!3,4,1\n! restarted\n5,6,1\n',
      settings: { csv: { comment: '!' } },
      rows: [
        [1, 2, 0],
        [5, 6, 1],
      ],
    },
    {
      name: 'no header line',
      content: '1;2;0\n3;4;1\n',
      settings: { csv: { header: ['a', 'b', 'y'] } },
      rows: [
        [1, 2, 0],
        [3, 4, 1],
      ],
    },
    {
      name: 'a header line although csv.header is set',
      content: 'a,b,y\n1,2,0\n',
      settings: { csv: { header: ['a', 'b', 'y'] } },
      rows: [[1, 2, 0]],
    },
    {
      name: 'column names in another code page',
      content: Buffer.from([0xf1, 0x2c, 0x79, 0x0a, 0x31, 0x2c, 0x30, 0x0a]),
      settings: { csv: { encoding: 'Windows-1251' }, featureColumns: ['с'] },
      rows: [[1, 0]],
    },
    {
      name: 'renamed columns',
      content: 'Temp °C,Störung,b\n1,0,2\n',
      settings: { rename: { 'temp °c': 'a', Störung: 'y', other: 'b' }, featureColumns: ['b', 'a'] },
      rows: [[2, 1, 0]],
    },
  ])('reads a file with $name', async ({ content, settings, rows }) => {
    const { features, labels, rows: count } = await read(content, settings)
    const width = features.length / count
    expect(
      Array.from({ length: count }, (_, row) => [
        ...features.subarray(row * width, (row + 1) * width),
        labels[row],
      ]),
    ).toEqual(rows)
  })

  const optional = { featureColumns: ['a', 'b'], optionalColumns: ['a'] }

  it('treats declared strings and numbers as missing values', async () => {
    const settings = { ...optional, missing: ['?', 'Bad', -200, '1e9'] }
    const cells = ['1', '?', 'BAD', '-200', '-200.0', '1000000000', '']
    const { features } = await read(['a,b,y', ...cells.map((cell) => `${cell},2,0`), ''].join('\n'), settings)
    expect([...features].filter((_, at) => at % 2 === 0)).toEqual([1, ...Array<number>(6).fill(NaN)])
  })

  it('does not mistake a category or class index for the number that marks a missing value', async () => {
    const settings = {
      featureColumns: ['a', 'b'],
      optionalColumns: ['a', 'b'],
      labelClasses: ['low', 'high'],
      featureCategories: { b: ['N', 'S'] },
      missing: [0],
    }
    const { features, labels } = await read('a,b,y\n1,N,low\n0,N,low\n, n/a ,high\n2,S,low\n', settings)
    expect([...features]).toEqual([1, 0, NaN, 0, NaN, NaN, 2, 1])
    expect([...labels]).toEqual([0, 0, 1, 0])
  })

  it('reports the line where a required column contains the number that marks a missing value', async () => {
    const rows = Array.from({ length: 200 }, (_, row) => (row === 150 ? '1,-200,0' : '-200,2,0'))
    const message = await readError(['a,b,y', ...rows, ''].join('\n'), { ...optional, missing: [-200] })
    expect(message).toContain(`line 152, column "b" holds a value listed in the data set's missing; to skip`)
  })

  it.each<{ name: string; content: string; settings: Given; wantError: string }>([
    {
      name: 'an ambiguous thousands separator',
      content: 'a|b|y\n987|2|0\n1.234|2|0\n',
      settings: {},
      wantError:
        "line 3 has a number like 1.234, which may mean 1234 or 1.234; name the decimal mark in the data set's csv.decimal",
    },
    {
      name: 'a decimal mark other than the declared one',
      content: 'a;b;y\n1.5;2;0\n',
      settings: { csv: { decimal: ',' } },
      wantError: 'line 2, column 1 is not a plain number',
    },
    {
      name: 'rows whose width differs from csv.header',
      content: '1,2,0\n',
      settings: { csv: { header: ['a', 'y'] } },
      wantError: "line 1 has 3 cells, expected 2 as in the data set's csv.header",
    },
    {
      name: 'a csv.header without the label',
      content: '1,2\n',
      settings: { csv: { header: ['a', 'b'] } },
      wantError: 'label column "y" is not in the data set\'s csv.header',
    },
    {
      name: 'a rename that duplicates a column name',
      content: 'a,b,y\n1,2,0\n',
      settings: { rename: { b: 'a' } },
      wantError: 'the header gives columns 1 and 2 the same name',
    },
  ])('rejects $name', async ({ content, settings, wantError }) => {
    expect(await readError(content, settings)).toContain(wantError)
  })
})
