// Stores one sensor's rows in SQLite, where training reads them concurrently. Only the retention and size limits delete
// rows, oldest first. Each device has one row per step, regardless of restarts and clock changes.
import { hash } from 'node:crypto'
import { existsSync, renameSync, rmSync } from 'node:fs'
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite'

import { STATE_TABLE, checkReadingsFormat } from '#data-readers/formats/sqlite/readings-version.ts'
import type { Row, StepOrigin } from '../row.ts'
import type { StateChange } from './state.ts'

export type StoredRow = Row & Partial<StepOrigin>

export interface DatabaseSettings {
  readonly file: string
  /** Names of the sensor's properties. */
  readonly columns: readonly string[]
  /** Whether each device has at most one row per timestamp. */
  readonly isStepped: boolean
  readonly retentionMs: number
  readonly maximumBytes: number
  /** Set if the rows are camera frames. `columns` is then empty. */
  readonly maxFrameBytes?: number
}

/** `digest` is the SHA-256 of `jpeg`. data-readers/frames/ reads these columns. */
const FRAME_COLUMNS = { label: 'TEXT', digest: 'BLOB', jpeg: 'BLOB' }

/** SQLite busy timeout: how long a checkpoint waits for a reader. */
const BUSY_MS = 10_000
const PAGE_BYTES = 4096
/** Fraction of the page limit that may be used, so that max_page_count is never reached. */
const MAX_USED_SHARE = 0.9
/** One transaction writes at most this fraction of the database's size limit. */
const MAX_BATCH_SHARE = 0.05
/** Limits the rows deleted and the pages freed in one cleanup, so that new rows do not wait long. */
const MAX_PER_CLEANUP = { rows: 100_000, pages: 10_000 }
/** SQLITE_CORRUPT and SQLITE_NOTADB. */
const CORRUPT_CODES = new Set([11, 26])

export class SensorDatabase {
  readonly #settings: DatabaseSettings
  readonly #database: DatabaseSync
  readonly #insert: StatementSync
  readonly #revise: StatementSync
  readonly #setState: StatementSync
  readonly #deleteState: StatementSync
  readonly #pages: number

  /** Throws the SQLite error if the file is unusable. Use isCorrupt to check whether the error is permanent. */
  constructor(settings: DatabaseSettings) {
    this.#settings = settings
    this.#pages = Math.floor(settings.maximumBytes / PAGE_BYTES)
    this.#database = new DatabaseSync(settings.file, { timeout: BUSY_MS })
    try {
      checkReadingsFormat(this.#database)
      this.#prepareTable()
      this.#insert = this.#database.prepare(buildInsertSql(settings))
      this.#revise = this.#database.prepare(buildUpdateSql(settings))
      this.#setState = this.#database.prepare(`INSERT OR REPLACE INTO ${STATE_TABLE} VALUES (?, ?)`)
      this.#deleteState = this.#database.prepare(`DELETE FROM ${STATE_TABLE} WHERE key = ?`)
    } catch (error) {
      this.#database.close()
      throw error
    }
  }

  /** Maximum number of rows per `append` call. */
  get maxBatchRows(): number {
    const { columns, isStepped, maximumBytes, maxFrameBytes } = this.#settings
    const rowBytes = maxFrameBytes ?? 9 * columns.length + (isStepped ? 128 : 64)
    return Math.max(1, Math.floor((MAX_BATCH_SHARE * maximumBytes) / rowBytes))
  }

  /** Writes rows and state in one transaction. `late` counts readings that conflict with a stored step row. */
  append(rows: readonly StoredRow[], state: readonly StateChange[] = []): { stored: number; late: number } {
    this.#enforceSizeLimit()
    this.#database.exec('BEGIN IMMEDIATE')
    try {
      const counts = this.#writeRows(rows)
      for (const [key, json] of state) {
        if (json === null) this.#deleteState.run(key)
        else this.#setState.run(key, json)
      }
      this.#database.exec('COMMIT')
      return counts
    } catch (error) {
      // SQLite rolls back automatically after some errors.
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK')
      throw error
    }
  }

  /** Deletes expired rows by rowid. Rows are stored in arrival order, which is close to timestamp order. */
  deleteOld(nowMs: number): void {
    const oldestMs = nowMs - this.#settings.retentionMs
    const kept = this.#queryNumber(
      `SELECT rowid FROM readings WHERE time >= ${oldestMs} ORDER BY rowid LIMIT 1`,
    )
    this.#deleteOldest(kept === undefined ? Infinity : kept - (this.#firstRowId() ?? kept))
  }

  close(): void {
    this.#database.close()
  }

  #writeRows(rows: readonly StoredRow[]): { stored: number; late: number } {
    const counts = { stored: 0, late: 0 }
    for (const row of rows) {
      const { timeMs, device, readings = 1, replaces } = row
      const values = toCells(row)
      if (replaces && this.#revise.run(...values, timeMs, device, ...replaces).changes > 0) continue
      if (this.#insert.run(timeMs, device, ...values).changes > 0) counts.stored += 1
      else counts.late += readings
    }
    return counts
  }

  #prepareTable(): void {
    const { isStepped, maxFrameBytes } = this.#settings
    this.#database.exec(`
      PRAGMA page_size = ${PAGE_BYTES};
      PRAGMA auto_vacuum = INCREMENTAL;
      PRAGMA journal_mode = WAL;
      PRAGMA synchronous = FULL;
      PRAGMA journal_size_limit = ${1024 * PAGE_BYTES};
      PRAGMA max_page_count = ${this.#pages};
      CREATE TABLE IF NOT EXISTS readings (time INTEGER NOT NULL, device TEXT NOT NULL);
      CREATE TABLE IF NOT EXISTS ${STATE_TABLE} (key TEXT PRIMARY KEY, value TEXT NOT NULL)`)
    const known = this.#database.prepare('SELECT name FROM pragma_table_info(?)').all('readings')
    const names = new Set(known.map(({ name }) => String(name).toLowerCase()))
    for (const [column, type] of listColumns(this.#settings)) {
      if (!names.has(column.toLowerCase())) {
        this.#database.exec(`ALTER TABLE readings ADD COLUMN "${column}" ${type}`)
      }
    }
    this.#database.exec(
      isStepped
        ? 'CREATE INDEX IF NOT EXISTS steps ON readings (device, time)'
        : 'DROP INDEX IF EXISTS steps',
    )
    // Training lists frames from this index alone, and then looks them up by digest.
    if (maxFrameBytes !== undefined)
      this.#database.exec('CREATE INDEX IF NOT EXISTS frames ON readings (digest, time, device, label)')
  }

  #enforceSizeLimit(): void {
    const maxPages = MAX_USED_SHARE * this.#pages
    for (let used = this.#usedPages(); used > maxPages; used = this.#usedPages()) {
      this.#deleteOldest(Math.ceil((this.#count() * (used - maxPages)) / used))
      // Frames differ in size: deleting a share of small night frames makes no room for day frames.
      if (this.#settings.maxFrameBytes === undefined || this.#count() === 0) break
    }
    const excessPages = (this.#queryNumber('PRAGMA page_count') ?? 0) - this.#pages
    if (excessPages > 0)
      this.#database.exec(`PRAGMA incremental_vacuum(${Math.min(excessPages, MAX_PER_CLEANUP.pages)})`)
  }

  #deleteOldest(count: number): void {
    const first = this.#firstRowId()
    if (count <= 0 || first === undefined) return
    this.#database
      .prepare('DELETE FROM readings WHERE rowid < ?')
      .run(first + Math.min(count, MAX_PER_CLEANUP.rows))
  }

  #usedPages(): number {
    return (this.#queryNumber('PRAGMA page_count') ?? 0) - (this.#queryNumber('PRAGMA freelist_count') ?? 0)
  }

  #count(): number {
    return (this.#queryNumber('SELECT max(rowid) FROM readings') ?? 0) - (this.#firstRowId() ?? 1) + 1
  }

  #firstRowId(): number | undefined {
    return this.#queryNumber('SELECT min(rowid) FROM readings')
  }

  #queryNumber(query: string): number | undefined {
    const [value] = Object.values(this.#database.prepare(query).get() ?? {})
    return typeof value === 'number' ? value : undefined
  }
}

function listColumns({ columns, maxFrameBytes }: DatabaseSettings): [name: string, type: string][] {
  return maxFrameBytes === undefined ? columns.map((name) => [name, 'REAL']) : Object.entries(FRAME_COLUMNS)
}

function toCells({ values, frame }: StoredRow): readonly SQLInputValue[] {
  return frame ? [frame.label ?? null, hash('sha256', frame.jpeg, 'buffer'), frame.jpeg] : values
}

function buildInsertSql(settings: DatabaseSettings): string {
  const { isStepped } = settings
  const names = ['time', 'device', ...listColumns(settings).map(([column]) => `"${column}"`)]
  const values = names.map((_, index) => `?${index + 1}`).join(', ')
  const once = isStepped ? ' WHERE NOT EXISTS (SELECT 1 FROM readings WHERE device = ?2 AND time = ?1)' : ''
  return `INSERT INTO readings (${names.join(', ')}) SELECT ${values}${once}`
}

/** Updates a row only if it still has the expected values. Otherwise the update would lose stored readings. */
function buildUpdateSql(settings: DatabaseSettings): string {
  const columns = listColumns(settings).map(([column]) => column)
  const assignments = columns.map((column) => `"${column}" = ?`).join(', ')
  const unchanged = columns.map((column) => `"${column}" IS ?`).join(' AND ')
  return `UPDATE readings SET ${assignments} WHERE time = ? AND device = ? AND ${unchanged}`
}

export function isCorrupt(error: unknown): boolean {
  const { errcode } = error as { errcode?: number }
  // The low byte of an extended result code is the primary code.
  return errcode !== undefined && CORRUPT_CODES.has(errcode & 0xff)
}

/** Renames the database to FILE.broken, replacing any previously quarantined file. */
export function quarantine(file: string): void {
  const target = `${file}.broken`
  for (const suffix of ['', '-wal']) {
    rmSync(`${target}${suffix}`, { force: true })
    if (existsSync(`${file}${suffix}`)) renameSync(`${file}${suffix}`, `${target}${suffix}`)
  }
  rmSync(`${file}-shm`, { force: true })
}
