// Every CSV line either becomes a row or is counted as skipped, and every guess produces a note.
import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { getNoteTexts } from '#data-readers/table/notes.ts'
import { type SkipReason, type Skipped, countSkipped } from '#federation/wire/reports/skipped.ts'

import { readText } from '../text.ts'
import { readTextChunks } from '../text-chunks.ts'
import type { Rows } from '../../table/table.ts'
import type { TableSettings } from '../../table/settings.ts'
import { CsvReader } from './csv.ts'

const LIMITS = { maximumBytes: 4 * 1024 ** 3, maximumRows: 1e6 }
const TIME = { column: 'time', format: 'Auto', timeZone: 'UTC' } as const
const ZEROS = '\0'.repeat(4)

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'skipped-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

async function read(content: string | Buffer, settings: Partial<TableSettings> = {}): Promise<Rows> {
  const path = join(folder, 'rows.csv')
  await writeFile(path, content)
  return await readText(path, { labelColumns: ['y'], ...settings }, LIMITS)
}

interface Case {
  readonly name: string
  readonly content: string | Buffer
  readonly settings?: Partial<TableSettings>
  readonly features: number[]
  readonly skipped?: Skipped
  /** A substring of each expected note. */
  readonly notes?: string[]
}

const NAMED = { featureColumns: ['a'] }

const DAMAGE: Case[] = [
  {
    name: 'a last number without a newline',
    content: 'y,a\n0,1250\n0,12',
    features: [1250, 12],
    notes: ['line 3 has no trailing newline'],
  },
  {
    name: 'a last number without a newline in a growing file',
    content: 'y,a\n0,1250\n0,12',
    settings: { grows: true },
    features: [1250],
    skipped: { unterminatedLine: 1 },
  },
  {
    name: 'a last line that ends in an unused cell',
    content: 'y,a,b\n0,1,x',
    settings: NAMED,
    features: [1],
  },
  {
    name: 'a last line that ends inside quotes',
    content: 'y,a\n0,1\n0,"2',
    features: [1],
    skipped: { brokenLine: 1 },
  },
  {
    name: 'half a number after zero bytes',
    content: `a,y\n1,0\n2,${ZEROS}.7,0\n4,1\n`,
    features: [1, 4],
    skipped: { zeroBytes: 2 },
  },
  {
    name: 'a complete row after zero bytes',
    content: `a,y\n1,0\n2,${ZEROS}3,0\n`,
    features: [1, 3],
    skipped: { zeroBytes: 1 },
    notes: ['line 3 follows zero bytes'],
  },
  {
    name: 'zero bytes twice in a line',
    content: `a,y\n1,0\n2${ZEROS}3,${ZEROS}0\n4,1\n`,
    features: [1, 4],
    skipped: { brokenLine: 1 },
  },
  { name: 'too many cells', content: 'a,y\n1,0\n2,3,0\n', features: [1], skipped: { brokenLine: 1 } },
  {
    name: 'a stray quote above a two-line cell',
    content: 'a,y,b\n"1,0,x\n2,0,x\n3,0,"x\nx"\n',
    settings: NAMED,
    features: [2, 3],
    skipped: { brokenLine: 1 },
  },
  {
    name: 'a line truncated after its sign',
    content: 'a,y\n1,0\n-\n---\n',
    features: [1],
    skipped: { brokenLine: 1, comment: 1 },
  },
  {
    name: 'a broken first line without a header',
    content: '1\n2,0\n',
    settings: { csv: { header: ['a', 'y'] } },
    features: [2],
    skipped: { brokenLine: 1 },
  },
  {
    name: 'a first row of missing values',
    content: 'a,y\nNA,NA\n2,0\n',
    features: [2],
    skipped: { missingLabel: 1 },
  },
  {
    name: 'an empty group',
    content: 'id,a,y\nA,1,0\n,2,0\n',
    settings: { groupBy: ['id'] },
    features: [1],
    skipped: { missingGroup: 1 },
  },
  {
    name: 'many labels that are declared missing',
    content: `id,y,time\n${['unavailable', 1, 'unavailable', -200, 2, -200].map((y, n) => `t,${y},2026-03-01T00:0${n}:00Z\n`).join('')}`,
    settings: { featureColumns: ['y'], optionalColumns: ['y'], missing: ['unavailable', -200], time: TIME },
    features: [1, 2],
    skipped: { missingLabel: 4 },
  },
  {
    name: 'a missing label that looks like a number',
    content: 'a,y\n1,0\n2,-200\n3,-200\n4,1\n',
    settings: { missing: [-200] },
    features: [1, 4],
    skipped: { missingLabel: 2 },
  },
  {
    name: 'many rows without their unused last cells',
    content: 'a,y,b\n1,0\n2,0,x\n3,0\n',
    settings: NAMED,
    features: [1, 2, 3],
    notes: ['2 lines have fewer cells'],
  },
  {
    name: 'a single short row that may be truncated',
    content: 'y,a,b\n0,125,x\n0,12\n0,127,x\n',
    settings: NAMED,
    features: [125, 127],
    skipped: { brokenLine: 1 },
  },
  {
    name: 'a carriage return inside one line',
    content: `a,b,y\n${'1,1,0\n'.repeat(20)}2\r,2,0\n`,
    settings: NAMED,
    features: [...Array<number>(20).fill(1), 2],
    notes: ['carriage returns'],
  },
  {
    name: 'carriage returns that make lines look short',
    content: 'id,a,y,b\nx,1\r,0,2\nx,3\r,0,2\n',
    settings: NAMED,
    features: [1, 3],
    notes: ['carriage returns'],
  },
]

const NO_ROWS: Case[] = [
  {
    name: '"average" as a value',
    content: 'quality,a,y\ngood,80,0\naverage,55,1\npoor,20,1\naverage,50,1\n',
    settings: NAMED,
    features: [80, 55, 20, 50],
    notes: ['line 3 begins like a line of totals'],
  },
  {
    name: '"average" in every row',
    content: 'quality,a,y\naverage,55,1\naverage,50,1\n',
    settings: NAMED,
    features: [55, 50],
    notes: ['line 2 begins like'],
  },
  {
    name: 'totals at the end',
    content: 'day,a,y\nMon,1,0\nTue,2,1\nTotal,3,1\nMean,1.5,0.5\n',
    settings: NAMED,
    features: [1, 2],
    skipped: { totals: 2 },
    notes: ['line 5 is skipped as totals'],
  },
  {
    name: 'totals that sum each section',
    content: 'day,a,y\nMon,1,0\nTue,2,1\nTotal,3,1\nWed,4,0\nTotal,4,0\nThu,5,0\n',
    settings: NAMED,
    features: [1, 2, 4, 5],
    skipped: { totals: 2 },
  },
  {
    name: 'a title that is wider than the header, and two lines of units',
    content:
      '"TOA5","Site","CR1000","1","Std.32","Hourly"\r\n"TS","a","y"\r\n"TS","Volts","%"\r\n"","Min","Smp"\r\n"01:00",12,81\r\n',
    settings: NAMED,
    features: [12],
    skipped: { preamble: 1, units: 2 },
    notes: ['line 2 is used as the header'],
  },
  {
    name: 'a title of numbers',
    content: '4711,"NORTH GATE",XX,1.0,50.100,8.500,7\na,y\n1,0\n',
    features: [1],
    skipped: { preamble: 1 },
    notes: ['line 2 is used as the header'],
  },
  {
    name: 'a title that names the label',
    content: 'model,press\ntarget,y\na,b,y\n1,2,0\n',
    features: [1, 2],
    skipped: { preamble: 2 },
  },
  {
    name: 'a header in a comment',
    content: '# NumPy\n# a,y\n1,0\n',
    features: [1],
    skipped: { preamble: 1 },
    notes: ['begins like a comment'],
  },
  {
    name: 'lines excluded by skipLines and comment',
    content: 'a,y\n9,9\n!8,8\n1,0\n',
    settings: { csv: { skipLines: [2], comment: '!' } },
    features: [1],
    skipped: { listedLine: 1, comment: 1 },
  },
  {
    name: 'a repeated header and a line of only delimiters',
    content: 'a;y;;\n1;0;;\na;y;;\n;;;\n',
    features: [1],
    skipped: { repeatedHeader: 1, comment: 1 },
  },
  {
    name: 'annotations, and a header that differs in an unused column',
    content: 'id,a,y\nx,1,0\n#group,true,false\n#datatype,long,long\nsite,A,y\nx,2,0\n',
    settings: NAMED,
    features: [1, 2],
    skipped: { comment: 2, repeatedHeader: 1 },
  },
  {
    name: 'a unit line below each header, with a unit that equals its column name',
    content: 'rpm,y\nrpm,V\n1,0\nrpm,y\nrpm,V\n2,0\n',
    features: [1, 2],
    skipped: { units: 2, repeatedHeader: 1 },
  },
  {
    name: 'the tail of a header after zero bytes',
    content: `id,a,y,note\nx,1,0,x\n${ZEROS}a,y,note\nx,3,0,x\n`,
    settings: NAMED,
    features: [1, 3],
    skipped: { zeroBytes: 1 },
  },
  {
    name: 'a header that follows half a cell',
    content: 'a,y\n1,0\n2.a,y\n3,0\n',
    features: [1, 3],
    skipped: { brokenLine: 1 },
  },
  {
    name: 'a commented header with reordered columns',
    content: '# a,y\n1,0\n# y,a\n0,2\n',
    features: [1, 0],
    skipped: { comment: 1 },
    notes: ['begins like a comment', 'line 3 is a comment that lists the columns in a different order'],
  },
  {
    name: 'a second totals line that does not add up',
    content: 'k,a,y\nx,1,0\nx,2,0\nsum,3,0\nx,5,0\nx,6,0\nsum,70,0\nx,7,0\n',
    settings: NAMED,
    features: [1, 2, 5, 6, 7],
    skipped: { totals: 2 },
    notes: ['line 7 is skipped as totals'],
  },
  {
    name: 'a missing label that may be a class',
    content: 'a,y\n1,good\n2,bad\n',
    settings: { labelClasses: ['good', 'faulty'] },
    features: [1],
    skipped: { missingLabel: 1 },
    notes: ['line 3, column "y" is a word that is treated as a missing label'],
  },
  {
    name: 'a row with two quoted cells that span lines',
    content: 'k,m,a,y\n"x\n""x","x\nx",1,0\n',
    settings: NAMED,
    features: [1],
  },
  {
    name: 'a column name in a different case',
    content: 'a,Y\n1,0\n',
    features: [1],
    notes: ['column 2 is read as "y"'],
  },
  {
    name: 'an index column',
    content: ',a,y\n0,1,0\n',
    features: [0, 1],
    notes: ['like the index that pandas writes'],
  },
  {
    name: 'a code page',
    content: Buffer.from('°C,y\n1,0\n', 'latin1'),
    features: [1],
    notes: ['line 1 is not UTF-8'],
  },
]

it.each([...DAMAGE, ...NO_ROWS])(
  'reports skipped lines and notes for $name',
  async ({ content, settings, ...want }) => {
    const { features, skipped, notes = [] } = await read(content, settings)
    expect([...features]).toEqual(want.features)
    expect(skipped).toEqual(want.skipped ?? {})
    expect(getNoteTexts(notes)).toEqual(
      (want.notes ?? []).map((part): unknown => expect.stringContaining(part)),
    )
  },
)

it.each([
  { content: 'a,y\n1.5,0\n', want: { encoding: 'UTF-8', delimiter: ',', decimal: '.', headerLine: 1 } },
  {
    content: gzipSync(Buffer.from('\uFEFFTitle\n\na;y\n1,5;0\n', 'utf16le')),
    want: { compression: 'gzip', encoding: 'UTF-16LE', delimiter: ';', decimal: ',', headerLine: 3 },
  },
])('reports the detected dialect $want', async ({ content, want }) => {
  expect((await read(content)).detected).toEqual([{ format: 'CSV', ...want }])
})

describe('CSV rejection', () => {
  const withBad = (bad: number, all: number): string =>
    `a,y\n${'1,\n'.repeat(bad)}${'1,0\n'.repeat(all - bad)}`

  it('rejects a file with more than 10 % bad rows, rounded up', async () => {
    expect((await read(withBad(11, 101))).skipped).toEqual({ missingLabel: 11 })
    await expect(read(withBad(11, 100))).rejects.toThrow(
      /^line 2, column "y" is empty \(and 10 more lines like it\); .*; 11 of 100 rows cannot be used, and at most 10 % may be skipped$/,
    )
  })

  it('accepts many bad rows if their share is within the limit', async () => {
    expect((await read(withBad(100_001, 1_000_001))).skipped).toEqual({ missingLabel: 100_001 })
  })

  it.each([
    { name: 'if no usable row remains', content: withBad(1, 1), want: 'no usable row is left' },
    { name: 'with one missing input', content: `${withBad(0, 50)},0\n`, want: 'line 52, column 1 is empty' },
    {
      name: 'if a later header reorders the columns',
      content: `${withBad(0, 50)}y,a\n0,1\n`,
      want: 'line 52 lists the columns in a different order',
    },
    {
      name: 'if a later header reorders the columns and changes their case',
      content: `${withBad(0, 50)}Y,A\n0,1\n`,
      want: 'line 52 lists the columns in a different order',
    },
    {
      name: 'if a later header replaces an input column',
      content: `${withBad(0, 50)}max_a,y\n900,1\n`,
      want: 'line 52 is a header with different columns',
    },
    {
      name: 'without a label column below a numeric title',
      content: '1,2,3\na,b\n1,0\n',
      want: 'label column "y" is not in the header: line 2 has 2 other names',
    },
    {
      name: 'with a cell of 100,000 digits',
      content: `a,y\n${'1'.repeat(1e5)}x,0\n`,
      want: 'line 2, column 1 is not a plain number',
    },
  ])('rejects a file $name', async ({ content, want }) => {
    await expect(read(content)).rejects.toThrow(want)
  })

  it('rejects an oversized file before parsing its lines', async () => {
    const path = join(folder, 'huge.csv')
    await writeFile(path, 'no,label\n1,2\n'.repeat(200))
    await truncate(path, 5 * 1024 ** 3)
    await expect(readText(path, { labelColumns: ['y'] }, LIMITS)).rejects.toThrow(
      'more than 4294967296 bytes',
    )
  })
})

it('reads 100,000 columns', async () => {
  const names = Array.from({ length: 100_000 }, (_, column) => `x${column}`)
  const { features } = await read(`${names.join()},y\n${`${'1,'.repeat(names.length)}0\n`.repeat(2)}`)
  expect(features).toHaveLength(200_000)
})

const formatRowTime = (row: number): string => new Date(Date.UTC(2026, 2, 1, 0, row)).toISOString()
const createCells = (row: number): string[] => [
  String(row),
  formatRowTime(row),
  'A',
  row % 5 === 0 ? '"two\nlines"' : 'x',
  '1',
]
const withCell = (column: number, cell: string) => (row: number) =>
  createCells(row).with(3, 'x').with(column, cell).join()

/** Faulty lines that may replace a row. */
const FAULTS: readonly (readonly [reason: SkipReason, write: (row: number) => string])[] = [
  ['brokenLine', (row) => createCells(row).slice(0, 2).join().slice(0, -3)],
  ['brokenLine', withCell(4, '1,7')],
  ['brokenLine', withCell(0, '"7')],
  ['brokenLine', withCell(3, '"x"y')],
  ['zeroBytes', (row) => `${row},${'\0'.repeat(30)}`],
  ['invalidTime', withCell(1, 'soon')],
  ['missingGroup', withCell(2, '')],
  ['missingLabel', withCell(4, 'NaN')],
  ['comment', () => '# restarted'],
  ['repeatedHeader', () => 'a,time,id,note,y'],
]

it('reads or skips every row, wherever the chunk boundaries fall', async () => {
  const file = fc.record({
    faults: fc.array(fc.tuple(fc.nat(59), fc.constantFrom(...FAULTS)), { maxLength: 6 }),
    lineEnd: fc.constantFrom('\n', '\r\n', '\r'),
    chunkBytes: fc.integer({ min: 1, max: 400 }),
  })
  await fc.assert(
    fc.property(file, async ({ faults, lineEnd, chunkBytes }) => {
      const faultAt = new Map(faults)
      const rows = Array.from({ length: 64 }, (_, row) => row)
      const lines = rows.map((row) => faultAt.get(row)?.[1](row) ?? createCells(row).join())
      const bytes = Buffer.from(['a,time,id,note,y', ...lines, ''].join(lineEnd))
      const reader = new CsvReader({ ...NAMED, labelColumns: ['y'], time: TIME, groupBy: ['id'] }, 100)
      for (let at = 0; at < bytes.length; at += chunkBytes) reader.read(bytes.subarray(at, at + chunkBytes))
      const table = await reader.end()
      const kept: number[] = rows.filter((row) => !faultAt.has(row))
      const skipped: Skipped = {}
      for (const [reason] of faultAt.values()) countSkipped(skipped, reason)
      expect([...table.features]).toEqual(kept)
      expect([...(table.times ?? [])]).toEqual(kept.map((row) => Date.parse(formatRowTime(row))))
      expect(table.skipped).toEqual(skipped)
    }),
    { numRuns: 150 },
  )
})

it.each([1, 100_000])('continues past NUL bytes between gzip members (%i rows per member)', async (rows) => {
  const member = (text: string): Buffer => gzipSync(text, { level: 0 })
  const lines = '0,1\n'.repeat(rows)
  const zeros = Buffer.alloc(16)
  const table = await read(
    Buffer.concat([member(`y,a\n${lines}`), zeros, member(lines), member(lines), zeros]),
  )
  expect(table).toMatchObject({ rows: 3 * rows, skipped: { zeroBytes: 1 } })
})

it('rejects a file that is truncated while it is read', async () => {
  const path = join(folder, 'rotated.csv')
  await writeFile(path, '1,0\n'.repeat(100_000))
  const chunks = readTextChunks(path, LIMITS.maximumBytes)
  await chunks.next()
  await truncate(path, 0)
  await expect(chunks.next()).rejects.toThrow('it was truncated while being read')
})
