import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { type TableOptions, readTable } from '../../read.ts'
import { parseDType } from './dtypes.ts'
import { npy } from '../testing/files.ts'
import { zip } from '../testing/zip.ts'

const LIMITS = { maximumBytes: 2 ** 24, maximumRows: 1e6 }

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'numpy-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

async function read(content: Buffer, label: string, options: Partial<TableOptions> = {}) {
  const path = join(folder, 'arrays')
  await writeFile(path, content)
  return await readTable(path, [label], { ...LIMITS, ...options })
}

const toBuffer = ({ buffer }: ArrayBufferView): Buffer => Buffer.from(buffer)
const createLabels = (rows: number): Buffer => npy("'|u1'", `(${rows},)`, Buffer.alloc(rows))
const arange = (length: number): Float32Array => new Float32Array(length).map((_, at) => at)
const areEqual = (one: Float32Array, other: Float32Array): boolean =>
  one.length === other.length && one.every((value, at) => value === other[at])

describe.each(['<', '>'])('elements in byte order %s', (order) => {
  it.each([
    { type: 'b1', values: Uint8Array.of(0, 1, 2), want: [0, 1, 1] },
    { type: 'i1', values: Int8Array.of(-128, 127, 1) },
    { type: 'u1', values: Uint8Array.of(0, 255, 1) },
    { type: 'i2', values: Int16Array.of(-32_768, 258, 1) },
    { type: 'u2', values: Uint16Array.of(65_535, 258, 1) },
    { type: 'i4', values: Int32Array.of(-(2 ** 31), 258, 1) },
    { type: 'u4', values: Uint32Array.of(3e9, 258, 1) },
    { type: 'i8', values: BigInt64Array.of(-5n, -(2n ** 62n) + 3n, 2n ** 32n + 2n ** 31n) },
    { type: 'u8', values: BigUint64Array.of(2n ** 64n - 1n, 258n, 1n) },
    { type: 'f2', values: Float16Array.of(-1.5, 65_504, 1) },
    { type: 'f4', values: Float32Array.of(-0.1, 3e38, 1) },
    { type: 'f8', values: Float64Array.of(-0.1, 3e38, 1) },
    { type: 'm8[ns]', values: BigInt64Array.of(1_500_000_000n, -1n, 0n), want: [1.5, -1e-9, 0] },
    { type: 'm8[us]', values: BigInt64Array.of(1_500_000n, -1n, 0n), want: [1.5, -1e-6, 0] },
    { type: 'm8[h]', values: BigInt64Array.of(1n, -2n, 0n), want: [3600, -7200, 0] },
  ])('reads dtype $type', async ({ type, values, want }) => {
    const size = values.BYTES_PER_ELEMENT
    const little = toBuffer(values)
    const swapped = little.map((_, at) => little[at - (at % size) + size - 1 - (at % size)] as number)
    const elements = order === '<' ? little : Buffer.from(swapped)
    const { features, labels } = await read(npy(`'${order}${type}'`, '(1, 3)', elements), '2')
    expect([...features, ...labels]).toEqual([...(want ?? values)].map((value) => Math.fround(Number(value))))
  })
})

it.each([
  { unit: 'ns', count: 1_772_625_600_000_976_562n, want: '2026-03-04T12:00:00.000976562' },
  { unit: 'us', count: -1n, want: '1969-12-31T23:59:59.999999000' },
  { unit: 'D', count: 1n, want: '1970-01-02T00:00:00.000' },
  { unit: 's', count: -(2n ** 63n), want: undefined },
])('keeps all digits of a datetime64 value (unit $unit, expected $want)', ({ unit, count, want }) => {
  expect(parseDType(`<M8[${unit}]`).read(new DataView(BigInt64Array.of(count).buffer), 0)).toBe(want)
})

it('builds windows from timestamps less than a millisecond apart', async () => {
  const at = new BigInt64Array(1000).map((_, row) => 1_772_625_600_000_000_000n + BigInt(row) * 976_562n)
  const content = zip({
    'at.npy': npy("'<M8[ns]'", '(1000,)', toBuffer(at)),
    'x.npy': npy("'<f4'", '(1000,)', toBuffer(arange(1000))),
    'y.npy': createLabels(1000),
  })
  const time = { column: 'at', format: 'Auto', timeZone: 'UTC' } as const
  expect((await read(content, 'y', { time, window: { rows: 32, order: 'RowsFirst' } })).rows).toBe(969)
})

describe('large arrays', () => {
  it.each([false, true])('reads eight 224 × 224 × 3 images (compressed: %s)', async (isCompressed) => {
    const pixels = arange(8 * 224 * 224 * 3).map((value) => value % 251)
    const x = npy("'<f4'", '(8, 224, 224, 3)', toBuffer(pixels))
    const { features, featureColumns } = await read(
      zip({ 'x.npy': x, 'y.npy': createLabels(8) }, isCompressed),
      'y',
    )
    expect(areEqual(features, pixels)).toBe(true)
    expect([featureColumns[0], featureColumns[4], featureColumns.at(-1)]).toEqual([
      'x.0.0.0',
      'x.0.1.1',
      'x.223.223.2',
    ])
  })

  it.each([
    { rows: 70_000, columns: 2 },
    { rows: 3, columns: 30_000 },
  ])('reads $rows × $columns values in Fortran order', async ({ rows, columns }) => {
    const want = arange(rows * columns)
    const stored = want.map((_, at) => (at % rows) * columns + Math.floor(at / rows))
    const x = npy("'<f4'", `(${rows}, ${columns})`, toBuffer(stored), true)
    expect(areEqual((await read(zip({ 'x.npy': x, 'y.npy': createLabels(rows) }), 'y')).features, want)).toBe(
      true,
    )
  })

  it.each([
    { type: 'f4', value: NaN, want: 'is a missing-value marker, not a number' },
    { type: 'f4', value: -Infinity, want: 'is infinite' },
    { type: 'f8', value: 1e39, want: 'is not a number; expected a finite decimal number within float32' },
    { type: 'f4', value: -999, missing: [-999], want: "holds a value listed in the data set's missing" },
  ])(
    'rejects an array that contains a single invalid value ($value, dtype $type)',
    async ({ type, value, missing, want }) => {
      const values = (type === 'f4' ? new Float32Array(2000) : new Float64Array(2000)).with(1500, value)
      const reading = read(npy(`'<${type}'`, '(2, 1000)', toBuffer(values)), '999', { missing })
      await expect(reading).rejects.toThrow(`row 2, column 501 ${want}`)
    },
  )
})

it('copies a column to every input that names it', async () => {
  const featureColumns = ['1', '2', '0', '1', '2']
  const { features, labels } = await read(npy("'<f4'", '(2, 3)', toBuffer(arange(6))), '1', {
    featureColumns,
  })
  expect([[...features], [...labels]]).toEqual([
    [1, 2, 0, 1, 2, 4, 5, 3, 4, 5],
    [1, 4],
  ])
})

it('adds a note about skipped archive entries without naming the entries', async () => {
  const files = {
    'x.npy': createLabels(2),
    'y.npy': createLabels(2),
    'secret.npy': createLabels(3),
    'secret.txt': Buffer.of(1),
  }
  expect(await read(zip(files, true), 'y')).toMatchObject({
    detected: [{ format: 'npz', compression: 'deflate' }],
    notes: [
      'skipped 1 of its arrays, whose row count differs from the named columns',
      'skipped 1 of its entries, which are not arrays',
    ],
  })
})

// These archives contain only the header, not the elements that it declares.
it.each([
  { type: '<U9000000', shape: '(1000,)', want: 'its arrays decompress to 36000001000 bytes' },
  { type: '<U999999999', shape: '(1000,)', want: 'it has rows of more than' },
  { type: '<f4', shape: '(1000, 99999, 99999)', want: 'more than 1048576 columns' },
  { type: '<f4', shape: '(1000, 9999999999, 0)', want: 'every column is a label' },
  { type: '<f4', shape: '(1000, 100000)', want: 'it has more than 41 rows' },
  { type: '<f4', shape: `(1000${', 1'.repeat(64)})`, want: 'with an unsupported header' },
  { type: '<f4', shape: '(1000, 10)', want: 'it is a truncated or corrupt NumPy file' },
])('rejects an archive after reading only its header: $want', async ({ type, shape, want }) => {
  const content = zip(
    { 'x.npy': npy(`'${type}'`, shape, Buffer.alloc(0)), 'y.npy': createLabels(1000) },
    true,
  )
  await expect(read(content, 'y')).rejects.toThrow(want)
})

it('adds a note if more arrays were appended to a .npy file', async () => {
  const array = npy("'<f4'", '(2, 2)', toBuffer(arange(4)))
  expect((await read(array, '1')).notes).toBeUndefined()
  expect((await read(Buffer.concat([array, array]), '1')).notes).toEqual([
    expect.stringContaining(`${array.length} bytes follow its array`),
  ])
})

it('reads aligned records with Latin-1 names', async () => {
  const descr = "[('?C', '|u1'), ('', '|V1'), ('y', '<i2'), ('', '|V2')]"
  const array = npy(descr, '(2,)', Buffer.of(1, 9, 2, 0, 9, 9, 3, 9, 4, 0, 9, 9))
  array.write('°', array.indexOf('?C'), 'latin1')
  const { featureColumns, features, labels } = await read(array, 'y')
  expect([featureColumns, [...features], [...labels]]).toEqual([['°C'], [1, 3], [2, 4]])
})

it('explains that a label array in Fortran order is unsupported', async () => {
  const y = npy("'|u1'", '(1, 2, 2)', Buffer.alloc(4), true)
  await expect(read(zip({ 'x.npy': createLabels(1), 'y.npy': y }), 'y')).rejects.toThrow('in Fortran order')
})
