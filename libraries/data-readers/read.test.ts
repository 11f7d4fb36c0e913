import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync, zstdCompressSync } from 'node:zlib'

import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { type SampleTable, type TableOptions, readTable } from './read.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'

const LIMITS = { maximumBytes: 1024 * 1024, maximumRows: 1000 }

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'csv-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

async function read(
  content: string | Buffer,
  changes: { name?: string; labels?: string[]; limits?: TableOptions } = {},
) {
  const path = join(folder, changes.name ?? 'rows.csv')
  await writeFile(path, content)
  return await readTable(path, changes.labels ?? ['y'], changes.limits ?? LIMITS)
}

async function readError(...given: Parameters<typeof read>): Promise<TrainingFailure> {
  const error: unknown = await read(...given).then(
    () => undefined,
    (reason: unknown) => reason,
  )
  expect(error).toBeInstanceOf(TrainingFailure)
  return error as TrainingFailure
}

const toArrays = (table: SampleTable) => ({
  features: [...table.features],
  labels: [...table.labels],
  rows: table.rows,
})

describe('readTable with named feature columns', () => {
  const featureColumns = ['b', 'a']
  const readNamed = async (content: string): Promise<SampleTable> =>
    await read(content, { limits: { ...LIMITS, featureColumns } })

  it.each([
    { name: 'finds columns by name in any file order', content: 'y,a,b\n1,2,3\n' },
    { name: 'ignores the contents of unused columns', content: 'time,b,y,a\n2026-01-01,3,1,2\n' },
  ])('$name', async ({ content }) => {
    const table = await readNamed(content)
    expect(table).toMatchObject({ featureColumns, rows: 1 })
    expect(toArrays(table)).toEqual({ features: [3, 2], labels: [1], rows: 1 })
  })

  it('allows a column to be both feature and label', async () => {
    const table = await read('a,b,y\n1,2,3\n', { labels: ['a'], limits: { ...LIMITS, featureColumns } })
    expect(toArrays(table)).toEqual({ features: [2, 1], labels: [1], rows: 1 })
  })

  it('reads missing values of optional columns as NaN', async () => {
    const limits = { ...LIMITS, featureColumns, optionalColumns: ['b'] }
    const table = await read('a,b,y\n1,2,3\n4,,6\n7, n/a ,9\n', { limits })
    expect([...table.features]).toEqual([2, 1, NaN, 4, NaN, 7])
    expect((await readError('a,b,y\n,2,3\n', { limits })).message).toContain('line 2, column "a" is empty')
    // The last value may not be fully written yet.
    for (const end of ['', '-']) expect((await read(`y,a,b\n1,2,3\n4,5,${end}`, { limits })).rows).toBe(1)
  })

  it('maps label strings to declared classes', async () => {
    const limits = { ...LIMITS, featureColumns, labelClasses: ['sun', '1'] }
    const table = await read('a,b,y\n1,2, 1\n3,4,sun\n', { limits })
    expect([...table.labels]).toEqual([1, 0])
    const { message } = await readError('a,b,y\n1,2,snow\n', { limits })
    expect(message).toContain(
      'line 2, column "y" is not one of the 2 values that the EdgeModel declares for it',
    )
    expect(message).toContain("add it to the EdgeModel's classes")
    expect(message).not.toContain('snow')
  })

  it('maps declared categories to indices from 0', async () => {
    const featureCategories = { b: ['N', 'NA', 'Süd'] }
    const limits = { ...LIMITS, featureColumns, featureCategories }
    const table = await read('b,a,y\nSüd,1,2\n"N" ,3,4\nNA,5,6\n', { limits })
    expect(toArrays(table)).toEqual({ features: [2, 1, 0, 3, 1, 5], labels: [2, 4, 6], rows: 3 })
    const { message } = await readError('b,a,y\nN,1,2\nwest,3,4\n,5,6\n', { limits })
    expect(message).toContain(
      'line 3, column "b" is not one of the 3 values that the EdgeModel declares for it',
    )
    expect(message).toContain('(and 1 more line like it)')
    expect(message).not.toContain('west')
    const gaps = await read('b,a,y\nN,1,2\n,3,4\n', { limits: { ...limits, optionalColumns: ['b'] } })
    expect([...gaps.features]).toEqual([0, 1, NaN, 3])
  })

  it('reads a table in which every column is a string', async () => {
    const featureCategories = { b: ['no', 'yes'], a: ['True', 'False'] }
    const limits = { ...LIMITS, featureColumns, featureCategories, labelClasses: ['dry', 'wet'] }
    const table = await read('a,b,y\nFalse,yes,wet\nTrue,no,dry\n', { limits })
    expect(toArrays(table)).toEqual({ features: [1, 1, 0, 0], labels: [1, 0], rows: 2 })
    expect((await readError('a,b,y\nFalse,maybe,wet\n', { limits })).message).toContain(
      'line 2, column "b" is not one of the 2 values',
    )
  })

  it('names a missing or non-numeric column in the error', async () => {
    const limits = { ...LIMITS, featureColumns }
    expect((await readError('a,y\n1,2\n', { limits })).message).toContain('column "b" is not in the header')
    expect((await readError('a,b,y\n1,x,2\n', { limits })).message).toContain(
      'line 2, column "b" is not a number',
    )
  })
})

describe('readTable', () => {
  it.each([
    {
      name: 'a label column in the middle of the row',
      content: 'a,y,b\n1,2,3\n4,5,6\n',
      features: [1, 3, 4, 6],
      labels: [2, 5],
    },
    { name: 'a last line without a newline', content: 'a,y\n1,2', features: [1], labels: [2] },
    { name: 'CRLF line endings', content: 'a,y\r\n1,2\r\n', features: [1], labels: [2] },
    { name: 'a byte-order mark', content: '\uFEFFa,y\n1,2\n', features: [1], labels: [2] },
    { name: 'blank lines', content: 'a,y\n\n1,2\n\n', features: [1], labels: [2] },
    {
      name: 'quoted and padded cells',
      content: '"a","y"\n "1" , 2\n'.replaceAll(' "1" ', '"1"'),
      features: [1],
      labels: [2],
    },
    {
      name: 'signs, exponents and bare decimal points',
      content: 'a,y\n-1.5e-3,+.5\n2.,7E2\n',
      features: [Math.fround(-0.0015), 2],
      labels: [0.5, 700],
    },
    { name: 'a file with only a header', content: 'a,y\n', features: [], labels: [] },
  ])('reads $name', async ({ content, features, labels }) => {
    expect(toArrays(await read(content))).toEqual({ features, labels, rows: labels.length })
  })

  const toUtf16 = (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')
  it.each([
    { name: 'UTF-16', content: toUtf16('a\ty\r\n1.5\t2\r\n') },
    { name: 'big-endian UTF-16', content: toUtf16('a,y\n1.5,2\n').swap16() },
    { name: 'UTF-16 without a byte-order mark', content: Buffer.from('a,y\n1.5,2\n', 'utf16le') },
    { name: 'a Windows code page', content: Buffer.from('Temp °C,y\n1.5,2\n', 'latin1') },
    { name: 'gzip without a .gz extension', content: gzipSync('a,y\n1.5,2\n') },
    { name: 'zstd', content: zstdCompressSync('a,y\n1.5,2\n') },
    { name: 'semicolons and decimal commas', content: 'a;y\n1,5;2\n' },
    { name: 'tabs', content: 'a\ty\n1.5\t2\n' },
    { name: 'vertical bars', content: 'a|y\n1.5|2\n' },
    { name: 'a decimal comma in quotes', content: 'a,y\n"1,5",2\n' },
    { name: 'spaces around names and cells', content: 'a , y\n 1.5 , 2\n' },
    { name: 'quotes after spaces', content: '"a", "y"\n"1.5", "2"\n' },
    { name: 'an uppercase label name', content: 'A,Y\n1.5,2\n' },
    { name: 'titles', content: 'Press 4 - line B\nexported;today\n\na,y\n1.5,2\n' },
    { name: 'comments', content: '# device: press-4\n# a, y and more\na,y\n1.5,2\n' },
    { name: 'a header in a comment', content: '# written by NumPy\n# a,y\n1.5,2\n' },
    { name: 'a repeated header', content: 'a,y\n1.5,2\na,y\n' },
    { name: 'trailing empty columns and rows', content: 'a;y;;\n1.5;2;;\n;;;\n' },
    { name: 'a partially written last line', content: 'a,y\n1.5,2\n3.' },
    { name: 'NUL bytes left by a power failure', content: `a,y\n1.5,2\n3.${'\0'.repeat(5e5)}\n` },
  ])('auto-detects $name', async ({ content }) => {
    expect(toArrays(await read(content))).toEqual({ features: [1.5], labels: [2], rows: 1 })
  })

  it('continues reading after NUL bytes left by a power failure', async () => {
    const table = await read(`a,y\n1,2\n3${'\0'.repeat(9)}3,4\n5,6${'\0'.repeat(9)}\n7,8\n`)
    // The value 6 may be the start of a longer number, such as 67.
    expect([...table.labels]).toEqual([2, 4, 8])
  })

  it.each([
    {
      name: '1.234 beside decimal commas',
      content: 'a;b;y\n987;1,5;0\n1.234;2,5;1\n',
      line: 3,
      like: '1.234',
    },
    { name: '1,234 beside decimal points', content: 'a,b,y\n"1,234",1.5,0\n', line: 2, like: '1,234' },
    { name: '1.234 between semicolons', content: 'a;y\n1.234;0\n987;0\n', line: 2, like: '1.234' },
    { name: '1,234 alone', content: 'a;y\n12;0\n1,234;0\n', line: 3, like: '1,234' },
  ])('rejects $name because the thousands separator is ambiguous', async ({ content, line, like }) => {
    const want = `line ${line} has a number like ${like}, which may mean 1234 or 1.234`
    expect((await readError(content)).message).toContain(want)
  })

  it('reads 1.234 as a decimal when nothing suggests a thousands separator', async () => {
    expect([...(await read('a,b,y\n1.250,987,0\n')).features]).toEqual([1.25, 987])
    expect([...(await read('a;b;y\n1.250;0.5;0\n')).features]).toEqual([1.25, 0.5])
    expect([...(await read('a;b;y\n1,250;0,5;0\n')).features]).toEqual([1.25, 0.5])
  })

  it('reports all problems in one error, with their counts', async () => {
    const rows = ['1,2,3', ',2,3', '1,2,x', '1,2', ',2,3', '1,"2,3', '2026-03-02,2,3', '1,2 °C,3', 'U,V,W']
    expect((await readError(['a,b,y', ...rows, ''].join('\n'))).message).toBe(
      `data set ${join(folder, 'rows.csv')}: line 3, column 1 is empty (and 1 more line like it); ` +
        'line 4, column "y" is not a number; line 5 has 2 cells, expected 3 as in the header; ' +
        'line 7 has a double quote that does not enclose a whole cell; ' +
        'line 8, column 1 is a date or time, not a number; ' +
        'line 9, column 2 is not a plain number: it has a unit, spaces or other characters; ' +
        'line 10 has no numbers; ' +
        'expected a finite decimal number within float32, such as 12.5 or -3e-4; ' +
        `to skip such rows, add { name: "*", whenMissing: Skip } to the data set's columns; to fill them, set missing for the column in the EdgeModel's inputs; ` +
        "name its classes in the EdgeModel's outputs; " +
        "name the model's columns in the EdgeModel's inputs, so that others are not read; " +
        "declare a unit in the data set's columns, which all numbers must have; " +
        "remove lines of units, totals and comments, or list them in the data set's csv.skipLines",
    )
  })

  it('returns multiple labels in the requested order', async () => {
    const table = await read('y1,a,y2\n1,2,3\n4,5,6\n', { labels: ['y2', 'y1'] })
    expect([...table.labels]).toEqual([3, 1, 6, 4])
    expect(table.featureColumns).toEqual(['a'])
  })

  it('reads a gzip-compressed file', async () => {
    const table = await read(gzipSync('a,y\n1,2\n'), { name: 'rows.csv.gz' })
    expect(toArrays(table)).toEqual({ features: [1], labels: [2], rows: 1 })
  })

  it.each([
    { name: 'a word', cell: 'fast', want: 'line 3, column 1 is not a number' },
    { name: 'nothing', cell: '', want: 'line 3, column 1 is empty' },
    { name: 'NaN', cell: 'NaN', want: 'is a missing-value marker' },
    { name: 'Infinity', cell: 'Infinity', want: 'is infinite' },
    { name: 'a number beyond float32', cell: '1e39', want: 'is not a number' },
    { name: 'a hexadecimal number', cell: '0x10', want: 'is not a number' },
    { name: 'two numbers', cell: '1 2', want: 'is not a plain number' },
  ])('rejects a cell that contains $name, and reports the location and a remedy', async ({ cell, want }) => {
    const error = await readError(`speed,y\n1,2\n${cell},4\n`)
    expect(error.reason).toBe('DatasetUnreadable')
    expect(error.message).toContain(want)
    expect(error.message).toContain('rows.csv')
    expect(error.message).toContain('expected a finite decimal number')
  })

  it('identifies a label column by its manifest name in errors', async () => {
    expect((await readError('a,y\n1,secret\n')).message).toContain('line 2, column "y" is not a number')
  })

  it.each([
    { name: 'an empty file', content: '', want: 'it is empty' },
    { name: 'a row with too few cells', content: 'a,y\n1\n', want: 'line 2 has 1 cells, expected 2' },
    { name: 'a row with too many cells', content: 'a,y\n1,2,3\n', want: 'line 2 has 3 cells, expected 2' },
    {
      name: 'a duplicate column name',
      content: 'a,a,y\n1,2,3\n',
      want: 'gives columns 1 and 2 the same name',
    },
    { name: 'an unclosed quote', content: 'a,y\n"1,2\n', want: 'double quote' },
    { name: 'a file with only label columns', content: 'y\n1\n', want: 'every column is a label' },
    { name: 'cells that end in NUL bytes', content: 'a,y\n1\0\0,2\0\n', want: 'line 2 has zero bytes' },
    {
      name: 'a spreadsheet',
      content: Buffer.from('PK\u0003\u0004…'),
      want: 'not a valid ZIP, .xlsx or .npz file',
    },
  ])('rejects $name', async ({ content, want }) => {
    const error = await readError(content)
    expect(error.reason).toBe('DatasetUnreadable')
    expect(error.message).toContain(want)
  })

  it.each([
    {
      name: 'a header without the label',
      content: 'a,b\n1,2\n',
      want:
        'label column "y" is not in the header: line 1 has 2 other names; ' +
        `correct the name in the manifest, or map a column to it in the data set's "rename" field`,
    },
    {
      name: 'two labels that match the same column',
      labels: ['y', 'Y'],
      content: 'a,b,y\n1,2,3\n',
      want:
        'label column "Y" is not in the header: line 1 has 3 other names; ' +
        `correct the name in the manifest, or map a column to it in the data set's "rename" field`,
    },
    {
      name: 'a header without a known delimiter',
      content: 'a y\n1 2\n',
      want:
        'label column "y" is not in the header: line 1 has no comma, semicolon, tab or |; ' +
        "if something else separates cells, set the data set's csv.delimiter",
    },
    {
      name: 'a file without a header',
      content: '72.5,181,low\n73.5,182,high\n',
      want:
        'label column "y" is not in the header: line 1 looks like data (2 of its 3 cells are numbers); ' +
        "write a line above it that names the columns, or name them in the data set's csv.header",
    },
  ])('rejects $name and suggests a remedy', async ({ content, want, labels = ['y'] }) => {
    const error = await readError(content, { labels })
    expect(error.reason).toBe('DatasetMismatch')
    expect(error.message).toBe(`data set ${join(folder, 'rows.csv')}: ${want}`)
  })

  it.each(['\r', '\r\n', '\n'])('reads lines that end in %j across chunk boundaries', async (end) => {
    const rows = Array.from({ length: 60_000 }, (_, row) => `${row % 100},${row % 7}`)
    const table = await read(['a,y', ...rows, ''].join(end), {
      limits: { maximumBytes: 2 ** 20, maximumRows: 1e5 },
    })
    expect(table.rows).toBe(60_000)
    expect([...table.labels.slice(-2)]).toEqual([59_998 % 7, 59_999 % 7])
  })

  it.each([
    { name: 'a file whose rows get shorter', pack: (text: string) => text },
    { name: 'a compressed file', pack: (text: string) => gzipSync(text) },
  ])('keeps all rows of $name', async ({ pack }) => {
    const rows = Array.from({ length: 60_000 }, (_, row) => [
      row < 20_000 ? row + 0.123456 : row % 10,
      row % 7,
    ])
    const limits = { maximumBytes: 2 ** 21, maximumRows: 1e5 }
    const table = await read(pack(['a,y', ...rows.map((row) => row.join(',')), ''].join('\n')), { limits })
    expect(table.features).toEqual(Float32Array.from(rows, ([feature]) => feature ?? NaN))
    expect(table.labels).toEqual(Float32Array.from(rows, ([, label]) => label ?? NaN))
  })

  it('reports the path of a missing file', async () => {
    await expect(readTable('/data/none.csv', ['y'], LIMITS)).rejects.toMatchObject({
      reason: 'DatasetUnreadable',
      message: expect.stringContaining('/data/none.csv') as string,
    })
  })

  it('reads every frame of a zstd file', async () => {
    const table = await read(Buffer.concat(['a,y\n1,', '2\n', '3,4\n'].map((text) => zstdCompressSync(text))))
    expect(table.labels).toEqual(Float32Array.of(2, 4))
  })

  it('reads a zstd file that begins with a skippable frame', async () => {
    const skippable = Buffer.from('502a4d180400000011000000', 'hex')
    const table = await read(Buffer.concat([skippable, zstdCompressSync('a,y\n1,2\n')]))
    expect(table.labels).toEqual(Float32Array.of(2))
  })

  it('names the remedy for a zstd file whose window is too large', async () => {
    // The frame declares a window of 2 GiB and has one empty block.
    const { message } = await readError(Buffer.from('28b52ffd00a8010000', 'hex'))
    expect(message).toContain('its zstd window is larger than 128 MiB; compress it without --long')
  })

  it('rejects a truncated compressed file, and a zstd file that ends with other bytes', async () => {
    const text = `a,y\n${'1,2\n'.repeat(400)}`
    const error = await readError(gzipSync(text).subarray(0, -10), { name: 'cut.csv.gz' })
    expect(error.reason).toBe('DatasetUnreadable')
    expect(error.message).toContain('truncated or corrupt gzip file')
    const frame = zstdCompressSync(text)
    const cut = frame.subarray(0, -5)
    // The first four bytes of a frame are its magic number.
    const tails = [cut, Buffer.from('1,2\n'), ...[1, 2, 3, 4].map((length) => frame.subarray(0, length))]
    for (const content of [cut, ...tails.map((tail) => Buffer.concat([frame, tail]))]) {
      expect((await readError(content)).message).toContain('truncated or corrupt zstd file')
    }
  })

  it.each([
    { name: 'rows', limits: { ...LIMITS, maximumRows: 2 }, want: 'more than 2 rows' },
    { name: 'bytes', limits: { ...LIMITS, maximumBytes: 10 }, want: 'more than 10 bytes' },
  ])('enforces the limit on $name', async ({ limits, want }) => {
    expect((await readError('a,y\n1,2\n3,4\n5,6\n', { limits })).message).toContain(want)
  })

  it('enforces the byte limit on a decompression bomb', async () => {
    const bomb = gzipSync(Buffer.alloc(50 * 1024 * 1024, '1'))
    expect((await readError(bomb, { name: 'bomb.csv.gz' })).message).toContain('more than 1048576 bytes')
  })

  it('rejects a line that exceeds the maximum length', async () => {
    const limits = { maximumBytes: 100 * 1024 * 1024, maximumRows: 10 }
    const error = await readError(Buffer.alloc(6 * 1024 * 1024, '1'), { limits })
    expect(error.message).toContain('a line of more than')
  })

  it('round-trips arbitrary float32 values', async () => {
    const number = fc.float({ noNaN: true, noDefaultInfinity: true })
    const rows = fc.array(fc.tuple(number, number, number), { minLength: 0, maxLength: 50 })
    await fc.assert(
      fc.property(rows, async (written) => {
        const table = await read(['a,y,b', ...written.map((row) => row.join(','))].join('\n'))
        const plusZero = (value: number) => (value === 0 ? 0 : value)
        expect([...table.features].map(plusZero)).toEqual(written.flatMap(([a, , b]) => [a, b]).map(plusZero))
        expect([...table.labels].map(plusZero)).toEqual(written.map(([, y]) => plusZero(y)))
      }),
      { numRuns: 50 },
    )
  })
})
