// Every format must yield the same rows and the same error messages.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { type TableOptions, readTable } from '../read.ts'
import { getNoteTexts } from '../table/notes.ts'
import { gatherInputs } from '../windows/inputs.ts'
import { type Columns, FORMATS } from './testing/files.ts'

const LIMITS = { maximumBytes: 1024 * 1024, maximumRows: 1000 }

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'formats-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

it.each([
  {
    name: 'a gzip-compressed Parquet file',
    content: gzipSync('PAR1'),
    want: 'only text files may be compressed',
  },
  { name: 'bzip2', content: 'BZh91AY&SYabcd\0\0', want: 'it is compressed with bzip2' },
])('rejects $name', async ({ content, want }) => {
  const path = join(folder, 'wrong')
  await writeFile(path, content)
  await expect(readTable(path, ['y'], LIMITS)).rejects.toThrow(want)
})

it.each(['{a}', '{', '{}', ' {a', '[{a', 'PAR1', 'PAR1_mean', 'BZh', 'BZh91AY&SY'])(
  'reads a plain or compressed CSV file whose first column is named %j',
  async (name) => {
    const path = join(folder, 'named')
    const text = `${name},b,y\n1,2,0\n`
    for (const content of [text, gzipSync(text)]) {
      await writeFile(path, content)
      expect((await readTable(path, ['y'], LIMITS)).features).toEqual(Float32Array.of(1, 2))
    }
  },
)

it.each(['a\0,b,y', 'a,b\0c,y', 'a\0\0,b\0\0,y', '\na,b\0,y', 'a,b\0\r,y', 'a,\0\0a,b,y'])(
  'reads a CSV file whose header contains NUL bytes: %j',
  async (header) => {
    const path = join(folder, 'zeroBytes')
    await writeFile(path, `${header}\n1,2,0\n3,4,1\n`)
    expect(await readTable(path, ['y'], LIMITS)).toMatchObject({
      features: Float32Array.of(1, 2, 3, 4),
      labels: Float32Array.of(0, 1),
    })
  },
)

it('reads CRLF files that were joined with `paste`', async () => {
  const path = join(folder, 'pasted')
  await writeFile(path, 'a,b\r,y\r\n1,2\r,0\r\n3,4\r,1\r\n')
  expect(await readTable(path, ['y'], LIMITS)).toMatchObject({
    features: Float32Array.of(1, 2, 3, 4),
    labels: Float32Array.of(0, 1),
  })
})

it('reads 1.234 in a comma-separated file as a decimal and warns if it may mean 1234', async () => {
  await writeFile(join(folder, 'part-1'), 'a,y\n1.5,0\n')
  await writeFile(join(folder, 'part-2'), 'a,y\n987,0\n7.125,1\n')
  expect(await readTable(join(folder, 'part-*'), ['y'], LIMITS)).toMatchObject({
    features: Float32Array.of(1.5, 987, 7.125),
    notes: [
      {
        text:
          'file 2 of 2 by name: line 3 has a number like 1.234, which may mean 1234 or 1.234, and is read with a decimal point; ' +
          "name the decimal mark in the data set's csv.decimal",
      },
    ],
  })
})

describe.each(Object.entries(FORMATS))('%s', (name, write) => {
  async function read(columns: Columns, options: Partial<TableOptions> = {}) {
    const path = join(folder, name)
    write(path, columns)
    const { path: _path, ...table } = await readTable(path, ['y'], { ...LIMITS, ...options })
    return table
  }
  const readError = async (...given: Parameters<typeof read>): Promise<string> =>
    await read(...given).then(() => 'no error', String)

  it('returns every non-label column in file order', async () => {
    expect(await read({ b: [0.1, 2], y: [0, 1], a: [3, -4.5] })).toMatchObject({
      rows: 2,
      featureColumns: ['b', 'a'],
      labelColumns: ['y'],
      features: Float32Array.of(0.1, 3, 2, -4.5),
      labels: Float32Array.of(0, 1),
    })
  })

  it('returns named columns in model order, maps classes, and reads missing values as NaN', async () => {
    const columns = {
      a: [1, null, 3],
      note: ['x', 'y', 'z'],
      b: ['4.5', '5', '6'],
      y: ['sun', 'rain', 'sun'],
    }
    const options = { featureColumns: ['b', 'a'], optionalColumns: ['a'], labelClasses: ['rain', 'sun'] }
    const { features, labels } = await read(columns, options)
    expect([...features]).toEqual([4.5, 1, 5, NaN, 6, 3])
    expect([...labels]).toEqual([1, 0, 1])
  })

  it('reads times and groups', async () => {
    const at = ['2026-03-04 13:00', '2026-03-04 13:01', '2026-03-04 13:02']
    const columns = { at, road: ['A', 'B', 'A'], x: [1, 2, 3], y: [0, 1, 0] }
    const time = { column: 'at', format: 'Auto', timeZone: 'Europe/Berlin' } as const
    const window = { rows: 2, order: 'RowsFirst' } as const
    const table = await read(columns, { time, groupBy: ['road'], window })
    expect([...gatherInputs(table)]).toEqual([1, 3])
    expect([...(table.spans ?? [])].map((when) => when - Date.UTC(2026, 2, 4, 12))).toEqual([0, 120_000])
  })

  it('reports all problems without quoting cells', async () => {
    const message = await readError({ a: ['hot', '2', 'mild'], y: ['1', '2026-01-01', '3'] })
    expect(message).toMatch(/(line|row) [12], column 1 is not a number \(and 1 more (line|row) like it\)/)
    expect(message).toMatch(/(line|row) [23], column "y" is a date or time, not a number/)
    expect(message).not.toMatch(/hot|mild/)
  })

  it('warns if timestamps lose precision in float32, but does not quote the timestamps', async () => {
    const columns = { at: [1772434800100, 1772434800200, 1772434800300], y: [0, 1, 0] }
    const { rows, notes } = await read(columns)
    expect(rows).toBe(3)
    expect(getNoteTexts(notes)).toEqual([
      expect.stringContaining('column 1 changes in steps too small for float32'),
    ])
    expect(getNoteTexts(notes).join()).not.toContain('177')
  })

  it('treats declared numbers and strings as missing values', async () => {
    const columns = { a: [-200, 2, 3], b: ['5', 'off', '7'], y: [0, 1, 0] }
    const options = { featureColumns: ['a', 'b'], missing: [-200, 'Off'] }
    expect((await read(columns, { ...options, optionalColumns: ['a', 'b'] })).features).toEqual(
      Float32Array.of(NaN, 5, 2, NaN, 3, 7),
    )
    expect(await readError(columns, options)).toContain(
      'column "a" holds a value listed in the data set\'s missing',
    )
  })

  it('maps categories to indices', async () => {
    const columns = { wind: ['S', null, 'n'], y: [0, 1, 0] }
    const options = {
      featureColumns: ['wind'],
      optionalColumns: ['wind'],
      featureCategories: { wind: ['N', 'S'] },
    }
    expect([...(await read(columns, options)).features]).toEqual([1, NaN, 0])
  })

  it('applies column renames', async () => {
    const { features } = await read(
      { 'Temp °C': [1], b: [2], y: [0] },
      { featureColumns: ['t'], rename: { 'Temp °C': 't' } },
    )
    expect([...features]).toEqual([1])
  })

  it('names missing columns in the error', async () => {
    const message = await readError({ a: [1], secret: [2] }, { featureColumns: ['a', 'b'] })
    expect(message).toContain('columns "y", "b" are not in the')
    expect(message).not.toContain('secret')
  })

  it('enforces the row limit', async () => {
    const cells = Array.from({ length: 1001 }, (_, row) => row)
    expect(await readError({ a: cells, y: cells })).toContain('it has more than 1000 rows')
  })
})
