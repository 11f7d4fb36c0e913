// Reads a table or view of an SQLite database without modifying it. Safe to run concurrently with a writer.
import { existsSync } from 'node:fs'
import { open, realpath, stat } from 'node:fs/promises'
import { DatabaseSync } from 'node:sqlite'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

import type { Rows } from '../../table/table.ts'
import { MismatchError, UnreadableError } from '../../table/errors.ts'
import { quote } from '../../table/diagnosis.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { STATE_TABLE, checkReadingsFormat } from './readings-version.ts'
import { queryInProcess } from './query-process.ts'
import { TypedRows } from '../common/typed-rows.ts'

/** The header byte that marks WAL mode, and its offset. */
const WAL_MARK = { byte: 2, offset: 18 }
/** Timeout and poll interval while a writer holds the lock. */
const LOCKED = { timeoutMs: 10_000, retryMs: 10 }
/** Yield to the event loop after this many cells. */
const BATCH_CELLS = 10_000
const TABLES =
  "SELECT name, type FROM sqlite_schema WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\'"
const BUSY = 5
const CANNOT_OPEN = 14
/** A read is retried if a writer opens or closes the database during that read. */
const MAX_ATTEMPTS = 10

export async function readSqlite(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
  return await queryDatabase(
    path,
    async (database, location) => await readRows(database, location, settings, limits),
  )
}

/** Calls `read` inside a read transaction, and again if a writer opened or closed the database meanwhile. */
export async function queryDatabase<Result>(
  path: string,
  read: (database: DatabaseSync, location: URL) => Result | Promise<Result>,
): Promise<Result> {
  // The WAL file is next to the real database file, not next to a symlink.
  const file = await realpath(path)
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    const before = await readFileState(file)
    const isUnchanged = async (): Promise<boolean> =>
      (await readFileState(file)).changedNs === before.changedNs
    try {
      const result = await readDatabase(file, before.isClosed, read)
      if (!before.isClosed || (await isUnchanged())) return result
    } catch (error) {
      const mayBeRace = before.isClosed || getErrorCode(error) !== undefined
      if (!mayBeRace || (await isUnchanged())) throw sanitizeError(error)
    }
  }
  throw new UnreadableError('a writer opened or closed it during every read attempt')
}

interface State {
  /** The database is in WAL mode but has no WAL file, so no connection has it open. */
  readonly isClosed: boolean
  /** The file's mtime, negated unless `isClosed`. Changes when a writer connects or the last writer disconnects. */
  readonly changedNs: bigint
}

async function readFileState(file: string): Promise<State> {
  const isClosed = (await isWalMode(file)) && !existsSync(`${file}-wal`)
  const { mtimeNs } = await stat(file, { bigint: true })
  return { isClosed, changedNs: isClosed ? mtimeNs : -mtimeNs }
}

async function isWalMode(path: string): Promise<boolean> {
  await using file = await open(path)
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, WAL_MARK.offset)
  return buffer[0] === WAL_MARK.byte
}

async function readDatabase<Result>(
  file: string,
  isClosed: boolean,
  read: (database: DatabaseSync, location: URL) => Result | Promise<Result>,
): Promise<Result> {
  const location = pathToFileURL(file)
  // Reading in WAL mode creates files next to the database. If no WAL file exists, immutable mode avoids that.
  if (isClosed) location.search = 'immutable=1'
  using database = new DatabaseSync(location, { readOnly: true })
  await beginReading(database)
  return await read(database, location)
}

async function readRows(
  database: DatabaseSync,
  location: URL,
  settings: TableSettings,
  limits: Limits,
): Promise<Rows> {
  // A user's own database may use user_version for anything.
  if (settings.collected) checkReadingsFormat(database)
  const { name, type } = findTable(database, settings.sqlite?.table)
  const table = quoteIdentifier(name)
  const names = database
    .prepare(`SELECT * FROM ${table}`)
    .columns()
    .map((column) => column.name)
  const rows = new TypedRows(names, settings, { ...limits, unit: 'row' })
  const wanted = names.map((column, index) => (rows.columns.has(index) ? quoteIdentifier(column) : 'NULL'))
  const lastRow = settings.collected ? findLastRowId(database, table, settings.lastRow) : undefined
  const where = lastRow === undefined ? '' : ` WHERE rowid <= ${lastRow}`
  // Selecting the last column first makes SQLite parse each row's header once instead of once per column.
  // NOT INDEXED keeps rowid order.
  const sql = `SELECT ${wanted.toReversed().join(', ')} FROM ${table} NOT INDEXED${where}`
  const batchRows = Math.ceil(BATCH_CELLS / names.length)
  if (type === 'view') {
    // Release the lock. Otherwise a writer could wait for the lock and thereby block the child process.
    database.exec('COMMIT')
    await addRows(
      rows,
      queryInProcess({ location: location.href, sql, timeoutMs: LOCKED.timeoutMs, batchRows }),
    )
  } else {
    const count = rows.checkRowCount((limit) => countRows(database, table + where, limit))
    await addRows(rows, query(database, sql, batchRows), count)
  }
  return {
    ...(await rows.end()),
    ...(lastRow !== undefined && { lastRow }),
    detected: [{ format: 'SQLite' }],
  }
}

/** Polls for the read lock. SQLite's busy timeout would block the thread and make it unstoppable. */
async function beginReading(database: DatabaseSync): Promise<void> {
  database.exec('BEGIN')
  for (let waited = 0; ; waited += LOCKED.retryMs) {
    try {
      database.exec('SELECT 1 FROM sqlite_schema LIMIT 1')
      return
    } catch (error) {
      // The low byte of an extended result code is the primary result code.
      if (((getErrorCode(error) ?? 0) & 0xff) !== BUSY || waited >= LOCKED.timeoutMs) throw error
    }
    await setTimeout(LOCKED.retryMs)
  }
}

function countRows(database: DatabaseSync, from: string, limit: number): number {
  const sql = `SELECT count(*) AS count FROM (SELECT 1 FROM ${from} LIMIT ${limit})`
  return Number(database.prepare(sql).get()?.['count'])
}

async function* query(
  database: DatabaseSync,
  sql: string,
  batchRows: number,
): AsyncGenerator<Iterable<unknown[]>> {
  const statement = database.prepare(sql)
  statement.setReturnArrays(true)
  statement.setReadBigInts(true)
  const rows: unknown[][] = []
  for (const row of statement.iterate() as Iterable<unknown>) {
    if (rows.push(row as unknown[]) < batchRows) continue
    yield rows.splice(0)
    await setImmediate()
  }
  yield rows
}

/** The cells of each row are in reverse order. `count` is the total number of rows, if known. */
async function addRows(
  rows: TypedRows,
  batches: AsyncIterable<Iterable<unknown[]>>,
  count?: number,
): Promise<void> {
  let row = 0
  for await (const batch of batches) {
    for (const cells of batch) {
      row += 1
      rows.add((column) => cells[cells.length - 1 - column], row, count && row / count)
    }
  }
}

/** Collectors only append rows and delete the oldest, so rowids are stable and increasing. */
function findLastRowId(database: DatabaseSync, table: string, wanted = Infinity): number {
  const newest = database.prepare(`SELECT max(rowid) AS newest FROM ${table}`).get()?.['newest']
  return Math.min(Number(newest ?? 0), wanted)
}

function findTable(database: DatabaseSync, wanted: string | undefined): { name: string; type: string } {
  const all = database.prepare(TABLES).all() as { name: string; type: string }[]
  if (wanted !== undefined) {
    const found = all.find(({ name }) => name === wanted)
    if (found) return found
    throw new MismatchError(`table ${quote(wanted)} is not among its ${all.length} tables and views`)
  }
  const [first, ...others] = all.filter(({ name, type }) => type === 'table' && name !== STATE_TABLE)
  if (first && others.length === 0) return first
  const count = first ? others.length + 1 : 'no'
  throw new UnreadableError(`it has ${count} tables; name one in the data set's sqlite.table`)
}

function quoteIdentifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

/** SQLite's error messages may quote the database, so only the description of the error code is passed on. */
function sanitizeError(error: unknown): unknown {
  const errcode = getErrorCode(error)
  if (errcode === undefined) return error
  const { errstr } = error as { errstr?: string }
  const remedy =
    errcode === CANNOT_OPEN
      ? '; it has a write-ahead log that no process has open: run PRAGMA wal_checkpoint(TRUNCATE) on the node'
      : ''
  return new UnreadableError(`SQLite cannot read it: ${errstr}${remedy}`)
}

function getErrorCode(error: unknown): number | undefined {
  return (error as { errcode?: number }).errcode
}
