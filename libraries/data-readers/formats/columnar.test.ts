// Parquet and Arrow files written by pyarrow, polars, fastparquet and DuckDB; see testdata/make_columnar.py.
import { mkdtemp, open, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import {
  type DataType,
  binary,
  fixedSizeBinary,
  float64,
  list,
  tableFromArrays,
  tableToIPC,
} from '@uwdata/flechette'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import type { Rows } from '../table/table.ts'
import type { TableSettings } from '../table/settings.ts'
import { UnreadableError } from '../table/errors.ts'
import { indexMessages } from './arrow/messages.ts'
import { readRows } from './read.ts'

const LIMITS = { maximumBytes: 2 ** 26, maximumRows: 1e6 }
const BERLIN = { format: 'Auto', timeZone: 'Europe/Berlin' } as const
const fixture = (name: string): string => join(import.meta.dirname, 'testdata', name)

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'columnar-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

async function read(
  file: string | Uint8Array,
  settings: Partial<TableSettings> = {},
  limits = LIMITS,
): Promise<Rows> {
  const path = typeof file === 'string' ? fixture(file) : join(folder, 'file')
  if (typeof file !== 'string') await writeFile(path, file)
  return await readRows(path, { labelColumns: ['y'], ...settings }, limits)
}

describe.each([
  { file: 'lz4.parquet', format: 'Parquet', compression: 'lz4_raw' },
  { file: 'int96.parquet', format: 'Parquet', compression: 'snappy' },
  { file: 'lz4.arrow', format: 'Arrow', compression: 'lz4' },
  { file: 'zstd.arrows', format: 'Arrow', compression: 'zstd' },
  { file: 'polars.arrow', format: 'Arrow' },
])('$file', ({ file, ...detected }) => {
  it('reads numbers, dictionaries, lists and records, and converts durations to seconds', async () => {
    const table = await read(file, {
      featureColumns: ['x', 'price', 'kind', 'list.1', 'record.v.0', 'record.span', 'ns', 'ms', 'clock'],
      optionalColumns: ['x'],
      featureCategories: { kind: ['rain', 'sun'] },
    })
    const pair = [1.5, -2.5, 1, 2, 5, 1.5, 1.5, 1.5, 28_800, NaN, 1.25, 0, 4, 6, 90, 90, 90, 28_830]
    expect([...table.features]).toEqual(Array.from({ length: 20 }, () => pair).flat())
    expect(table.detected).toEqual([detected])
  })

  it.each<{ time: NonNullable<TableSettings['time']>; start: string; stepMs: number }>([
    { time: { ...BERLIN, column: 'local' }, start: '2026-07-01T06:00Z', stepMs: 0.25 },
    { time: { ...BERLIN, column: 'instant' }, start: '2026-07-01T08:00Z', stepMs: 0.25 },
    {
      time: { ...BERLIN, column: 'day', timeOfDayColumn: 'clock' },
      start: '2026-07-01T06:00Z',
      stepMs: 30_000,
    },
    {
      time: { ...BERLIN, column: 'ms', format: 'Milliseconds' },
      start: '1970-01-01T00:00:01.5Z',
      stepMs: 88_500,
    },
  ])('reads timestamps from column $time.column', async ({ time, start, stepMs }) => {
    const { times = [], notes } = await read(file, { time, featureColumns: ['price'] })
    expect([times[0], times[1]]).toEqual([Date.parse(start), Date.parse(start) + stepMs])
    expect(notes).toBeUndefined()
  })

  it('enforces the row and byte limits', async () => {
    const settings = { featureColumns: ['ns', 'local'] }
    await expect(read(file, settings, { ...LIMITS, maximumRows: 39 })).rejects.toThrow('more than 39 rows')
    await expect(read(file, settings, { ...LIMITS, maximumBytes: 500 })).rejects.toThrow(
      'more than 500 bytes',
    )
  })

  it('rejects a truncated file', async () => {
    const bytes = await readFile(fixture(file))
    for (const end of [16, 1000, bytes.length - 20])
      await expect(read(bytes.subarray(0, end))).rejects.toThrow(
        /it is (not a valid|a truncated Arrow stream)/,
      )
  })
})

describe('Parquet', () => {
  it('reads delta-encoded unsigned integers above 2^31', async () => {
    expect((await read('uint32.parquet')).features).toEqual(Float32Array.of(3e9, 3e9 + 1000, 3e9 + 2000))
  })

  it("rejects a list that is longer than the first row's list, unless the inputs name individual elements", async () => {
    await expect(read('longer-lists.parquet')).rejects.toThrow(
      'row 2, column 1 begins a list of 4 values, expected 2',
    )
    expect([...(await read('longer-lists.parquet', { featureColumns: ['v.1'] })).features]).toEqual([2, 4])
  })

  it('assumes UTC for INT96 times that have no time zone, and adds a note', async () => {
    expect(await read('spark.parquet', { time: { ...BERLIN, column: 'local' } })).toMatchObject({
      times: Float64Array.of(Date.parse('2026-07-01T08:00Z')),
      notes: [expect.stringContaining('read as UTC')],
    })
  })

  it("reads fastparquet's row index only if a manifest names it", async () => {
    expect(await read('fastparquet.parquet')).toMatchObject({
      features: Float32Array.of(1, 2, 3),
      notes: [expect.stringContaining('row index')],
    })
    expect([...(await read('fastparquet.parquet', { featureColumns: ['index'] })).features]).toEqual([
      7, 3, 5,
    ])
    expect([...(await read('fastparquet.parquet', { labelColumns: ['index'] })).labels]).toEqual([7, 3, 5])
  })

  it('rejects a file whose columns are stored in other files', async () => {
    await expect(read('summary.parquet')).rejects.toThrow('stored in other files')
  })

  it('rejects a schema that is nested too deeply', async () => {
    const groups = Array.from({ length: 101 }, () => ({
      name: 'a',
      num_children: 1,
      repetition_type: 'OPTIONAL' as const,
    }))
    const schema = [...groups, { name: 'a', type: 'DOUBLE' as const, repetition_type: 'OPTIONAL' as const }]
    const bytes = parquetWriteBuffer({ columnData: [{ name: 'a', data: [null] }], schema })
    await expect(read(new Uint8Array(bytes))).rejects.toThrow('nested more than 100 levels deep')
  })
})

describe('Arrow', () => {
  const encode = (...given: Parameters<typeof tableFromArrays>): Uint8Array =>
    tableToIPC(tableFromArrays(...given), { format: 'stream' }) as Uint8Array

  it('keeps dictionaries across batches', async () => {
    const x = Float64Array.from({ length: 300_000 }, (_, row) => row)
    const kind = Array.from(x, (row) => (row % 2 === 0 ? 'sun' : 'rain'))
    const bytes = encode({ x, unused: x, y: kind }, { maxBatchRows: 50_000 })
    const { features, labels } = await read(bytes, { featureColumns: ['x'], labelClasses: ['sun', 'rain'] })
    expect(labels).toHaveLength(x.length)
    expect(x.findIndex((row) => features[row] !== row || labels[row] !== row % 2)).toBe(-1)
  })

  it('reads a growing stream up to its last complete batch', async () => {
    const bytes = (await readFile(fixture('zstd.arrows'))).subarray(0, -20)
    const table = await read(bytes, { featureColumns: ['price'], grows: true })
    expect(table).toMatchObject({ rows: 30, skipped: { unterminatedLine: 10 } })
  })

  it('rejects two concatenated streams', async () => {
    const bytes = await readFile(fixture('zstd.arrows'))
    await expect(read(Buffer.concat([bytes, bytes]))).rejects.toThrow('it is not a valid Arrow file')
  })

  it('rejects a schema that is nested too deeply', async () => {
    const nest = (depth: number): DataType => (depth === 0 ? float64() : list(nest(depth - 1)))
    await expect(read(encode({ y: [null] }, { types: { y: nest(101) } }))).rejects.toThrow(
      'nested more than 100 levels',
    )
  })

  it('never exposes a raw library error when a file is corrupt', async () => {
    const bytes = await readFile(fixture('polars.arrow'))
    const failures: unknown[] = []
    for (let at = 11; at < bytes.length; at += 124)
      await read(bytes.with(at, 0x7f), { featureColumns: ['list.1', 'record.v.0'] }).catch((error: unknown) =>
        failures.push(error),
      )
    expect(failures.length).toBeGreaterThan(3)
    expect(
      failures.filter(
        (error) => !(error instanceof UnreadableError) && !String(error).includes('not in the file'),
      ),
    ).toEqual([])
  })

  it('rejects Feather 1 and names the format', async () => {
    await expect(read(Buffer.from('FEA1\0\0\0\0abcd'))).rejects.toThrow('write it as Feather 2')
  })

  it('does not mistake a CSV header that starts with ARROW1 for Arrow', async () => {
    expect((await read(Buffer.from('ARROW1,y\n5,0\n'))).featureColumns).toEqual(['ARROW1'])
  })
})

it('rejects a directory and a device file without opening them', async () => {
  await expect(read('.')).rejects.toThrow("it is a directory, not a file; set the data set's files")
  await expect(readRows('/dev/null', { labelColumns: ['y'] }, LIMITS)).rejects.toThrow(
    'it is not a regular file',
  )
})

it.each([binary(), fixedSizeBinary(2)])(
  'groups Arrow rows by a binary column of type $typeId',
  async (id) => {
    const columns = { id: [254, 255, 254].map((byte) => Uint8Array.of(97, byte)), x: [1, 2, 3], y: [0, 0, 0] }
    const file = tableToIPC(tableFromArrays(columns, { types: { id } }), {}) as Uint8Array
    expect((await read(file, { groupBy: ['id'] })).groups).toEqual(Uint32Array.of(0, 1, 0))
  },
)

it('rejects an Arrow stream with too many dictionary deltas', async () => {
  const stream = await readFile(fixture('delta.arrows'))
  await using file = await open(fixture('delta.arrows'))
  const delta = (await indexMessages(file)).messages.find(({ dictionary }) => dictionary?.isDelta)
  const repeated = Array.from({ length: 1001 }, () => stream.subarray(delta?.start, delta?.end))
  expect((await read(stream, { groupBy: ['id'] })).groups).toEqual(Uint32Array.of(0, 1))
  await expect(read(Buffer.concat([stream.subarray(0, delta?.start), ...repeated]))).rejects.toThrow(
    'more than 1000 dictionary deltas',
  )
})
