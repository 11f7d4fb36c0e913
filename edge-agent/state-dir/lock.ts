// Locks a directory against the other pods on the node. This is a POSIX lock, taken through SQLite. The kernel releases
// it when its owner exits, so it never goes stale.
import { utimesSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

export const LOCK_FILE = 'lock'

const SQLITE_BUSY = 5
/** Interval for touching the lock file, whose mtime records when the directory was last used. */
const TOUCH_MS = 3_600_000

export class DirectoryLock {
  readonly #database: DatabaseSync
  readonly #touchTimer: NodeJS.Timeout

  /** Returns undefined if the directory is already locked. `now` returns Unix milliseconds. */
  static tryAcquire(dir: string, now: () => number): DirectoryLock | undefined {
    const path = join(dir, LOCK_FILE)
    const database = new DatabaseSync(path, { timeout: 0 })
    try {
      // Nothing is ever written. The in-memory journal stops SQLite from creating a second file.
      database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE')
      return new DirectoryLock(path, database, now)
    } catch (error) {
      database.close()
      if (error instanceof Error && 'errcode' in error && error.errcode === SQLITE_BUSY) return undefined
      throw error
    }
  }

  private constructor(path: string, database: DatabaseSync, now: () => number) {
    this.#database = database
    touch(path, now())
    this.#touchTimer = setInterval(() => touch(path, now()), TOUCH_MS).unref()
  }

  release(): void {
    clearInterval(this.#touchTimer)
    this.#database.close()
  }
}

function touch(path: string, unixMs: number): void {
  try {
    utimesSync(path, unixMs / 1000, unixMs / 1000)
  } catch {
    // An unwritable directory is reported by the first real write.
  }
}
