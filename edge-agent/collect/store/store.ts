// Rows on their way to the disk: one commit a second. What the disk does not take waits in a bounded line, whose oldest rows are dropped
// and counted.
import { Worker } from 'node:worker_threads'

import { causeOf } from '../../train/causes.ts'
import type { Row } from '../row.ts'
import type { DatabaseSettings } from './database.ts'
import type { Batch, StoreThreadSettings, Written } from './messages.ts'

/** Numbers that may wait, of all sensors together: some ten seconds of ten thousand small rows each. */
const MAXIMUM_WAITING = 2_000_000
/** Of a row, beside its numbers: what its objects take, counted as numbers. */
const ROW_ITSELF = 10
/** Dropped at once, so that a full line is not moved for each row. */
const DROPPED_SHARE = 0.1

export interface StoreCounts {
  stored: number
  /** Of steps that have a row already. */
  late: number
  dropped: number
}

/** The rows of one sensor. */
export class Waiting {
  readonly counts: StoreCounts = { stored: 0, late: 0, dropped: 0 }
  readonly #most: number
  #rows: Row[] = []

  constructor(most: number) {
    this.#most = Math.max(1, Math.floor(most))
  }

  add(row: Row): void {
    this.#rows.push(row)
    this.#trim()
  }

  takeAll(): readonly Row[] {
    const rows = this.#rows
    this.#rows = []
    return rows
  }

  /** Rows that could not be written, and are older than those that came meanwhile. */
  putBack(rows: readonly Row[]): void {
    this.#rows = [...rows, ...this.#rows]
    this.#trim()
  }

  #trim(): void {
    const tooMany = this.#rows.length - this.#most
    if (tooMany <= 0) return
    const dropped = Math.max(tooMany, Math.floor(this.#most * DROPPED_SHARE))
    this.#rows.splice(0, dropped)
    this.counts.dropped += dropped
  }
}

export class Store {
  readonly #worker: Worker
  readonly #waiting: readonly Waiting[]
  #answer: PromiseWithResolvers<readonly Written[]> | undefined
  #ended: Error | undefined

  /** @param entry a module that imports thread.ts in threads of its role */
  constructor(entry: URL, databases: readonly DatabaseSettings[]) {
    const workerData: StoreThreadSettings = { role: 'readings', databases }
    this.#worker = new Worker(entry, { workerData })
    this.#worker.on('message', (written: readonly Written[]) => this.#answer?.resolve(written))
    this.#worker.on('error', (error) => {
      this.#end(causeOf(error))
    })
    this.#worker.on('exit', () => {
      this.#end('it ended')
    })
    this.#waiting = databases.map(
      ({ columns }) => new Waiting(MAXIMUM_WAITING / databases.length / (columns.length + ROW_ITSELF)),
    )
  }

  /** @param sensor its place in the list of databases */
  add(sensor: number, row: Row): void {
    this.#waiting[sensor]?.add(row)
  }

  counts(sensor: number): Readonly<StoreCounts> {
    return this.#waiting[sensor]?.counts ?? { stored: 0, late: 0, dropped: 0 }
  }

  /**
   * Writes all rows that wait, and deletes those that are too old. Call it again only when it has ended. Rejects when the thread died.
   * @returns what came of it, for each sensor
   */
  async commit(nowMs: number): Promise<readonly Written[]> {
    if (this.#ended) throw this.#ended
    const rows = this.#waiting.map((waiting) => waiting.takeAll())
    this.#answer = Promise.withResolvers()
    this.#worker.postMessage({ nowMs, rows } satisfies Batch)
    const written = await this.#answer.promise
    for (const [sensor, { taken, stored }] of written.entries()) {
      const waiting = this.#waiting[sensor]
      if (!waiting) continue
      waiting.counts.stored += stored
      waiting.counts.late += taken - stored
      waiting.putBack((rows[sensor] ?? []).slice(taken))
    }
    return written
  }

  async close(): Promise<void> {
    await this.#worker.terminate()
  }

  #end(cause: string): void {
    this.#ended ??= new Error(`the thread that writes readings: ${cause}`)
    this.#answer?.reject(this.#ended)
  }
}
