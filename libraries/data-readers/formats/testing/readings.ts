// Writes a SQLite database in the collector's format: one sensor's rows, in arrival order.
import { DatabaseSync } from 'node:sqlite'

export interface Reading {
  readonly time: number
  readonly device: string
  /** Null means a missing value. */
  readonly values: readonly (number | null)[]
}

export class Readings {
  readonly #database: DatabaseSync
  readonly #columns: number

  constructor(path: string, columns: readonly string[]) {
    this.#columns = columns.length
    this.#database = new DatabaseSync(path)
    const names = columns.map((column) => `, "${column}" REAL`).join('')
    this.#database.exec(
      `PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF;
       CREATE TABLE IF NOT EXISTS readings (time INTEGER NOT NULL, device TEXT NOT NULL${names})`,
    )
  }

  add(...rows: readonly Reading[]): void {
    const insert = this.#database.prepare(`INSERT INTO readings VALUES (?, ?${', ?'.repeat(this.#columns)})`)
    this.#database.exec('BEGIN')
    for (const { time, device, values } of rows) insert.run(time, device, ...values)
    this.#database.exec('COMMIT')
  }

  /** Simulates retention by deleting the oldest rows. */
  deleteOldest(count: number): void {
    const first = 'SELECT min(rowid) FROM readings'
    this.#database.prepare(`DELETE FROM readings WHERE rowid < (${first}) + ?`).run(count)
  }

  [Symbol.dispose](): void {
    this.#database.close()
  }
}
