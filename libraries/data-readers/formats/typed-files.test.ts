// Format-specific features. The files in testdata/ were written by pandas, pyarrow and NumPy.
import { mkdtemp, readFile, readdir, readlink, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'

import { type TableOptions, readTable } from '../read.ts'
import { npy } from './testing/files.ts'

const LIMITS = { maximumBytes: 1024 * 1024, maximumRows: 1000 }
const PANDAS = join(import.meta.dirname, 'testdata/pandas.parquet')
const ARRAYS = join(import.meta.dirname, 'testdata/arrays.npz')

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'typed-files-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

async function read(path: string, label: string, options: Partial<TableOptions> = {}) {
  const { features, labels, featureColumns, spans } = await readTable(path, [label], {
    ...LIMITS,
    ...options,
  })
  return {
    features: [...features],
    labels: [...labels],
    featureColumns,
    begin: spans && new Date(Math.min(...spans)),
  }
}
const readError = async (...given: Parameters<typeof read>): Promise<string> =>
  await read(...given).then(() => 'no error', String)

describe('Parquet', () => {
  it('reads many numeric types, including inside records and lists', async () => {
    const featureColumns = ['count', 'price', 'small', 'payload.t', 'payload.inside.v', 'list.1']
    const optionalColumns = ['price', 'payload.t']
    const { features, labels } = await read(PANDAS, 'open', { featureColumns, optionalColumns })
    expect(features).toEqual([1, 1.25, 1.5, 1.5, 7, 2, 2, -2.5, 2.5, 2.5, 8, 2, 2 ** 40, NaN, 3.5, NaN, 9, 2])
    expect(labels).toEqual([1, 0, 1])
  })

  it.each([
    { name: 'an instant', column: 'moment', want: '2026-03-04T12:00:00.000Z' },
    { name: 'a local time', column: 'local', want: '2026-03-04T12:00:00.000Z' },
    { name: 'a date', column: 'day', want: '2026-03-03T23:00:00.000Z' },
  ])('reads $name as a timestamp', async ({ column, want }) => {
    const time = { column, format: 'Auto', timeZone: 'Europe/Berlin' } as const
    const labelClasses = ['rain', 'sun']
    const { begin, labels } = await read(PANDAS, 'kind', { time, labelClasses, featureColumns: ['count'] })
    expect(begin?.toISOString()).toBe(want)
    expect(labels).toEqual([1, 0, 1])
  })

  it('reports non-numeric columns and ignores the pandas index', async () => {
    const message = await readError(PANDAS, 'open')
    expect(message).toContain('row 1, column 1 is a date or time, not a number (and 2 more rows like it)')
    expect(message).toContain('row 1, column 8 is not a number (and 2 more rows like it)')
    expect(message).not.toContain('column 13')
  })

  it('rejects a truncated file', async () => {
    const path = join(folder, 'part.parquet')
    const content = await readFile(PANDAS)
    for (const end of [4, 2000, content.length - 1]) {
      await writeFile(path, content.subarray(0, end))
      expect(await readError(path, 'open')).toContain('it is not a valid Parquet file')
    }
  })
})

describe('NumPy', () => {
  it('flattens each row into columns and skips arrays with a different row count', async () => {
    const { features, labels, featureColumns } = await read(ARRAYS, 'y')
    expect(featureColumns).toEqual([
      'x.0.0',
      'x.0.1',
      'x.1.0',
      'x.1.1',
      'x.2.0',
      'x.2.1',
      'codes.0',
      'codes.1',
      'codes.2',
    ])
    expect(features).toEqual([0, 1, 2, 3, 4, 5, 0, 1, 2, 6, 7, 8, 9, 10, 11, 3, 4, 5])
    expect(labels).toEqual([1, 0])
  })

  it('applies column renames', async () => {
    const { features } = await read(ARRAYS, 'kind', { rename: { y: 'kind' }, featureColumns: ['x.2.1'] })
    expect(features).toEqual([5, 11])
  })

  it('closes the file after every kind of error', async () => {
    const open = async (): Promise<string[]> => {
      const files = (await readdir('/proc/self/fd')).map(
        async (name) => await readlink(`/proc/self/fd/${name}`).catch(() => ''),
      )
      return (await Promise.all(files)).filter((path) => path.startsWith(folder))
    }
    const path = join(folder, 'open.npy')
    await writeFile(path, npy("'<f4'", '(300000, 2)', Buffer.alloc(2_400_000)))
    await readError(path, 'none')
    await readError(path, '1', { ...LIMITS, maximumRows: 1e6, labelClasses: ['a', 'b'] })
    await writeFile(path, npy("'|O'", '(300000,)', Buffer.alloc(2_400_000)))
    await readError(path, '1')
    await vi.waitUntil(async () => (await open()).length === 0)
  })

  const numbers = Buffer.from(Float32Array.of(1, 2, 3, 4, 5, 6).buffer)
  it.each([
    { name: 'row-major', isFortran: false, features: [1, 2, 4, 5], labels: [3, 6] },
    { name: 'column-major', isFortran: true, features: [1, 3, 2, 4], labels: [5, 6] },
  ])('reads a $name array', async ({ isFortran, features, labels }) => {
    const path = join(folder, 'array.npy')
    await writeFile(path, npy("'<f4'", '(2, 3)', numbers, isFortran))
    expect(await read(path, '2')).toMatchObject({ features, labels, featureColumns: ['0', '1'] })
  })

  it.each([
    { name: 'objects', content: npy("'|O'", '(2,)', numbers), want: 'an array holds Python objects' },
    {
      name: 'complex numbers',
      content: npy("'<c8'", '(2,)', numbers),
      want: 'an unsupported dtype',
    },
    {
      name: 'too few bytes',
      content: npy("'<f4'", '(9, 9)', numbers),
      want: 'it is a truncated or corrupt NumPy file',
    },
    {
      name: 'an invalid header',
      content: npy('[[]]', '(9, 9)', numbers),
      want: 'with an unsupported header',
    },
    {
      name: 'too many columns',
      content: npy("'<f4'", '(1, 2000000)', numbers),
      want: 'more than 1048576 columns',
    },
    { name: 'too many rows', content: npy("'<f4'", '(2000000, 2)', numbers), want: 'more than 1000 rows' },
  ])('rejects an array with $name', async ({ content, want }) => {
    const path = join(folder, 'wrong.npy')
    await writeFile(path, content)
    expect(await readError(path, '1')).toContain(want)
  })
})

describe('SQLite', () => {
  /** Creates a database and leaves it open, as a running logger would. */
  function open(name: string, statements: string): { path: string; database: DatabaseSync } {
    const path = join(folder, name)
    const database = new DatabaseSync(path)
    database.exec(statements)
    return { path, database }
  }
  const sqlite = (table: string) => ({ sqlite: { table } })

  it('requires the sqlite.table setting if the database has several tables', async () => {
    const { path, database } = open(
      'several.db',
      'CREATE TABLE a (x, y); CREATE TABLE b (x, y); INSERT INTO b VALUES (1, 2), (5, 6);' +
        'CREATE VIEW half AS SELECT x / 2.0 AS x, y FROM b',
    )
    database.close()
    expect(await readError(path, 'y')).toContain("it has 2 tables; name one in the data set's sqlite.table")
    expect((await read(path, 'y', sqlite('b'))).features).toEqual([1, 5])
    expect((await read(path, 'y', sqlite('half'))).features).toEqual([0.5, 2.5])
    expect(await readError(path, 'y', sqlite('c'))).toContain('table "c" is not among its 3 tables and views')
  })

  it('returns rows in insertion order regardless of indexes', async () => {
    const { path, database } = open(
      'indexed.db',
      'CREATE TABLE t (x, y); CREATE INDEX i ON t (x, y); INSERT INTO t VALUES (3, 0), (1, 1), (2, 0)',
    )
    database.close()
    expect((await read(path, 'y')).features).toEqual([3, 1, 2])
  })

  it('reads a WAL database while it is being written and leaves no files behind', async () => {
    const { path, database } = open(
      'logged.db',
      'PRAGMA journal_mode = WAL; CREATE TABLE t (x, y); INSERT INTO t VALUES (1, 0)',
    )
    expect((await read(path, 'y')).features).toEqual([1])
    database.exec('INSERT INTO t VALUES (2, 0)')
    expect((await read(path, 'y')).features).toEqual([1, 2])
    database.close()
    expect((await read(path, 'y')).features).toEqual([1, 2])
    expect((await readdir(folder)).filter((name) => name.startsWith('logged'))).toEqual(['logged.db'])
  })

  it('retries the read if a writer reopens the database during the read', async () => {
    const { path, database } = open(
      'returning.db',
      'PRAGMA journal_mode = WAL; CREATE TABLE t (x, y); INSERT INTO t VALUES (1, 0)',
    )
    database.close()
    let writer: DatabaseSync | undefined
    const settings = {
      // The reader calls this getter after it has opened the file.
      get table(): string {
        writer ??= open('returning.db', 'INSERT INTO t VALUES (2, 0)').database
        return 't'
      },
    }
    expect((await read(path, 'y', { sqlite: settings })).features).toEqual([1, 2])
    writer?.close()
  })

  it('rejects a corrupt database without quoting its contents', async () => {
    const { path, database } = open(
      'damaged.db',
      'CREATE TABLE secret (x, y); INSERT INTO secret VALUES (1, 0)',
    )
    database.close()
    const content = await readFile(path)
    await writeFile(path, content.fill('TABLA', content.indexOf('TABLE'), content.indexOf(' secret')))
    const message = await readError(path, 'y')
    expect(message).toContain('SQLite cannot read it: database disk image is malformed')
    expect(message).not.toContain('secret')
  })
})
