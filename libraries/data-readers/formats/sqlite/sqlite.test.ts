// Reading a database must never prevent the process from exiting.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'

import { readTable } from '../../read.ts'
import { queryInProcess } from './query-process.ts'

const LIMITS = { maximumBytes: 2 ** 20, maximumRows: 20_000 }
const NUMBERS = 'WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n)'

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'sqlite-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

function create(name: string, statements: string): { path: string; database: DatabaseSync } {
  const path = join(folder, name)
  const database = new DatabaseSync(path)
  onTestFinished(() => database.close())
  database.exec(statements)
  return { path, database }
}

async function readView(name: string, select: string) {
  const { path } = create(name, `CREATE VIEW v AS ${select}`)
  return await readTable(path, ['y'], { ...LIMITS, sqlite: { table: 'v' } })
}

it('reads a long view', async () => {
  const { rows, features, detected } = await readView(
    'long',
    `${NUMBERS} SELECT x, 0 AS y FROM n LIMIT 12345`,
  )
  expect([rows, features.at(-1), detected]).toEqual([12_345, 12_345, [{ format: 'SQLite' }]])
})

it('loses no row of a view while the reader is slower than the query', async () => {
  const { path } = create('slow', `CREATE VIEW v AS ${NUMBERS} SELECT x FROM n LIMIT 200000`)
  const query = {
    location: pathToFileURL(path).href,
    sql: 'SELECT x FROM v',
    timeoutMs: 1000,
    batchRows: 50_000,
  }
  let rows = 0
  for await (const batch of queryInProcess(query)) {
    // Lets the query fill the pipe.
    if (rows === 0) await setTimeout(500)
    rows += batch.length
  }
  expect(rows).toBe(200_000)
})

it.each([
  { name: 'endless', select: `${NUMBERS} SELECT x, 0 AS y FROM n`, want: 'it has more than 20000 rows' },
  {
    name: 'failing',
    select: "SELECT json('secret') AS x, 0 AS y",
    want: /SQLite cannot read it: SQL logic error$/,
  },
])('rejects a view that is $name', async ({ name, select, want }) => {
  await expect(readView(name, select)).rejects.toThrow(want)
})

it('waits for a writer without blocking the thread', async () => {
  const { path, database } = create(
    'locked',
    'CREATE TABLE t (x, y); BEGIN EXCLUSIVE; INSERT INTO t VALUES (1, 0)',
  )
  const reading = readTable(path, ['y'], LIMITS)
  await setTimeout(200)
  database.exec('COMMIT')
  expect((await reading).rows).toBe(1)
})

it('exits on SIGTERM while reading an endless view, and leaves no query running', async () => {
  const { path, database } = create(
    'stuck',
    `CREATE TABLE t (y); INSERT INTO t VALUES (0); CREATE VIEW v AS ${NUMBERS} SELECT max(x) AS x, y FROM t, n`,
  )
  const program = `
    process.once('SIGTERM', () => process.exit(143))
    const { readTable } = await import(${JSON.stringify(join(import.meta.dirname, '../../read.ts'))})
    await readTable(${JSON.stringify(path)}, ['y'], ${JSON.stringify({ ...LIMITS, sqlite: { table: 'v' } })})`
  const reader = spawn(process.execPath, ['--input-type=module', '--eval', program], { stdio: 'ignore' })
  onTestFinished(() => void reader.kill('SIGKILL'))
  // A running query holds a read lock.
  const isLocked = (): boolean => {
    try {
      database.exec('BEGIN EXCLUSIVE; COMMIT')
      return false
    } catch {
      return true
    }
  }
  let lockedPolls = 0
  await expect.poll(() => (lockedPolls = isLocked() ? lockedPolls + 1 : 0)).toBeGreaterThan(5)
  reader.kill('SIGTERM')
  expect(await once(reader, 'exit')).toEqual([143, null])
  await expect.poll(isLocked).toBe(false)
})
