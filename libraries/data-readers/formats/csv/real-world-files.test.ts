// Tests real-world CSV files from loggers, spreadsheets and exports. Some files were damaged by a power failure.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { readTable } from '../../read.ts'
import type { TableSettings } from '../../table/settings.ts'

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ordinary-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

type Settings = Omit<TableSettings, 'labelColumns'>

async function read(content: string | Buffer, settings: Settings = {}): Promise<number[][]> {
  const path = join(folder, 'rows.csv')
  await writeFile(path, content)
  const { rows, features, labels } = await readTable(path, ['open'], {
    maximumBytes: 1e6,
    maximumRows: 100,
    ...settings,
  })
  const width = features.length / rows
  return Array.from({ length: rows }, (_, row) => [
    ...features.subarray(row * width, (row + 1) * width),
    labels[row] ?? NaN,
  ])
}

/** The valve readings that each file below encodes. */
const ROWS = [
  [4.5, 20, 0],
  [5.25, 21, 1],
]
const NAMED = { featureColumns: ['bar', 'temp'] }
const OPTIONAL = { ...NAMED, optionalColumns: ['bar', 'temp'] }

interface Read {
  readonly name: string
  readonly content: string | Buffer
  readonly settings?: Settings
  readonly want?: number[][]
}

describe('real-world CSV files', () => {
  it.each<Read>([
    { name: 'CR line endings', content: 'bar,temp,open\r4.5,20,0\r5.25,21,1\r' },
    {
      name: "a spreadsheet's UTF-16 export",
      content: Buffer.from('\uFEFFBar\tTemp\tOpen\r\n4.5\t20\t0\r\n5.25\t21\t1\r\n', 'utf16le'),
    },
    {
      name: 'gzip without a .gz extension',
      content: gzipSync('bar,temp,open\n4.5,20,0\n5.25,21,1\n'),
    },
    { name: 'spaces and quotes', content: '"bar", "temp", "open"\n4.5, 20, 0\n5.25, 21, 1\n' },
    {
      name: 'semicolons, decimal commas, empty columns and rows',
      content: 'bar;temp;open;;\n4,5;20;0;;\n5,25;21;1;;\n;;;;\n',
    },
    { name: 'decimal commas in quotes', content: 'bar,temp,open\n"4,5",20,0\n"5,25",21,1\n' },
    {
      name: 'a title and comments',
      content: 'Line 3 - exported 08:00\n# 1 Hz\nbar,temp,open\n4.5,20,0\n5.25,21,1\n',
    },
    { name: 'a header after each restart', content: 'bar,temp,open\n4.5,20,0\nbar,temp,open\n5.25,21,1\n' },
    { name: 'a partially written last line', content: 'bar,temp,open\n4.5,20,0\n5.25,21,1\n5.' },
    {
      name: 'NUL bytes left by a power failure',
      content: `bar,temp,open\n4.5,20,0\n5.25,21,1\n${'\0'.repeat(64)}`,
    },
    { name: 'a line of units', content: 'bar,temp,open\nbar,degC,\n4.5,20,0\n5.25,21,1\n' },
    {
      name: 'a line of units above grouped rows',
      content: 'valve,bar,temp,open\nname,bar,degC,\nA,4.5,20,0\nB,5.25,21,1\n',
      settings: { ...NAMED, groupBy: ['valve'] },
    },
    {
      name: 'totals and averages',
      content:
        'shift,bar,temp,open\nA,4.5,20,0\nSubtotal,4.5,20,0\nB,5.25,21,1\n"Grand total",9.75,41,1\nAverage:,4.9,20.5,0.5\n',
      settings: NAMED,
    },
    {
      name: 'multi-line column names and cells',
      content: '"bar\n(gauge)",temp,open,note\n4.5,20,0,"checked\nby ""Zoë"""\n5.25,21,1,5" pipe\n',
      settings: { ...NAMED, rename: { 'bar (gauge)': 'bar' } },
    },
    {
      name: 'names that differ in case and spacing',
      content: 'open,Bar,T E M P\n0,4.5,20\n1,5.25,21\n',
      settings: NAMED,
    },
    { name: 'a code fence', content: '```csv\nbar,temp,open\n4.5,20,0\n5.25,21,1\n```\n' },
    { name: 'a comment between rows', content: 'bar,temp,open\n4.5,20,0\n# restarted, 08:00\n5.25,21,1\n' },
    { name: 'a line truncated by a power failure', content: 'bar,temp,open\n4.5,20,0\n5.1\n5.25,21,1\n' },
    {
      name: 'classes named "mean" and "total"',
      content: 'open,bar,temp\nmean,4.5,20\ntotal,5.25,21\n',
      settings: { labelClasses: ['mean', 'total'] },
    },
    { name: 'booleans written as words', content: 'bar,temp,open\n4.5,20,FALSE\n5.25,21,True\n' },
    {
      name: 'reordered and extra columns',
      content: 'time,open,temp,bar\n08:00,0,20,4.5\n08:01,1,21,5.25\n',
      settings: NAMED,
    },
    {
      name: 'string labels',
      content: 'bar,temp,open\n4.5,20,shut\n5.25,21,Open\n',
      settings: { labelClasses: ['shut', 'open'] },
    },
    {
      name: 'integer classes written as decimals',
      content: 'bar,temp,open\n4.5,20,1.0\n5.25,21,2.0\n',
      settings: { labelClasses: ['1', '2'] },
    },
    {
      name: 'empty cells and missing-value words',
      content: 'bar,temp,open\n4.5,,0\nBad,21,1\nnan,No Data,1\n',
      settings: OPTIONAL,
      want: [
        [4.5, NaN, 0],
        [NaN, 21, 1],
        [NaN, NaN, 1],
      ],
    },
  ])('reads a file with $name', async ({ content, settings, want = ROWS }) => {
    expect(await read(content, settings)).toEqual(want)
  })
})

describe('CSV files that need a setting', () => {
  it.each<Read & { readonly without?: Settings; readonly wantError: string; readonly settings: Settings }>([
    {
      name: 'no header',
      content: '4.5,20,0\n5.25,21,1\n',
      wantError:
        "line 1 looks like data (3 of its 3 cells are numbers); write a line above it that names the columns, or name them in the data set's csv.header",
      settings: { csv: { header: ['bar', 'temp', 'open'] } },
    },
    {
      name: 'points as thousands separators',
      content: 'bar\ttemp\topen\n1.234\t950\t0\n987\t1.250\t1\n',
      wantError:
        "line 2 has a number like 1.234, which may mean 1234 or 1.234; name the decimal mark in the data set's csv.decimal",
      settings: { csv: { decimal: ',' } },
      want: [
        [1234, 950, 0],
        [987, 1250, 1],
      ],
    },
    {
      name: 'a sentinel number for missing values',
      content: 'bar,temp,open\n4.5,20,0\n-200,21,1\n',
      without: { missing: [-200] },
      wantError: "line 3, column 1 holds a value listed in the data set's missing; to skip such rows",
      settings: { ...OPTIONAL, missing: [-200] },
      want: [
        [4.5, 20, 0],
        [NaN, 21, 1],
      ],
    },
    {
      name: 'string labels',
      content: 'bar,temp,open\n4.5,20,shut\n5.25,21,open\n',
      wantError:
        'line 2, column "open" is not a number (and 1 more line like it); name its classes in the EdgeModel\'s outputs',
      settings: { labelClasses: ['shut', 'open'] },
    },
    {
      name: 'a timestamp column',
      content:
        'time,bar,temp,open\n2026-03-02T07:00:00+01:00,4.5,20,0\n2026-03-02T07:01:00+01:00,5.25,21,1\n',
      wantError: 'line 2, column 1 is a date or time, not a number',
      settings: { time: { column: 'time', format: 'Auto', timeZone: 'UTC' } },
    },
  ])(
    'rejects a file unless the required setting is given: $name',
    async ({ content, without, wantError, settings, want = ROWS }) => {
      await expect(read(content, without)).rejects.toThrow(wantError)
      expect(await read(content, settings)).toEqual(want)
    },
  )
})
