// Writes one sensor's rows. Replaces a corrupt database, and returns SQLite errors instead of throwing.
import { redactError } from '#util/redact-errors.ts'
import { NewerReadingsError } from '#data-readers/formats/sqlite/readings-version.ts'
import { type DatabaseSettings, SensorDatabase, type StoredRow, isCorrupt, quarantine } from './database.ts'
import type { Changes, WriteResult } from './messages.ts'
import type { StateChange } from './state.ts'

/** SQLITE_FULL. */
const FULL = 13

export class Writer {
  readonly #settings: DatabaseSettings
  #database: SensorDatabase | undefined

  constructor(settings: DatabaseSettings) {
    this.#settings = settings
  }

  write(rows: readonly StoredRow[], nowMs: number, state: readonly StateChange[] = []): WriteResult {
    const written = { taken: 0, stored: 0, late: 0, isReplaced: false }
    for (;;) {
      try {
        this.#append({ rows, state }, nowMs, written)
        return written
      } catch (error) {
        // The next attempt reopens the database.
        this.close()
        if (!isCorrupt(error) || written.isReplaced) return { ...written, failure: toFailure(error) }
      }
      quarantine(this.#settings.file)
      written.isReplaced = true
    }
  }

  close(): void {
    this.#database?.close()
    this.#database = undefined
  }

  #append(
    { rows, state }: Changes,
    nowMs: number,
    written: Record<'taken' | 'stored' | 'late', number>,
  ): void {
    this.#database ??= new SensorDatabase(this.#settings)
    this.#database.deleteOld(nowMs)
    const { maxBatchRows } = this.#database
    if (rows.length === 0 && state.length === 0) return
    do {
      const batch = rows.slice(written.taken, written.taken + maxBatchRows)
      const isLast = written.taken + batch.length === rows.length
      const { stored, late } = this.#database.append(batch, isLast ? state : [])
      written.stored += stored
      written.late += late
      written.taken += batch.length
    } while (written.taken < rows.length)
  }
}

/** Uses SQLite's generic text for the error code, which never quotes row data. */
function toFailure(error: unknown): WriteResult['failure'] {
  if (error instanceof NewerReadingsError) return { isFull: false, message: error.message }
  const { errcode, errstr } = error as { errcode?: number; errstr?: string }
  return { isFull: errcode === FULL, message: errstr ?? redactError(error) }
}
