// Passes rows and state to the writer thread. Unwritten rows wait in a bounded buffer, which drops and counts the
// oldest rows when full.
import { Worker } from 'node:worker_threads'

import { causeOf } from '../../train/causes.ts'
import type { DatabaseSettings, StoredRow } from './database.ts'
import type { Batch, StoreThreadSettings, Written } from './messages.ts'
import { SensorState, readState } from './state.ts'

/** Buffer budget for all sensors, counted in numbers: about ten seconds at 10,000 small rows per second. */
const MAXIMUM_WAITING = 2_000_000
/** Object overhead per row, counted in numbers. */
const ROW_ITSELF = 10
/** Share of a full buffer dropped at a time, to avoid shifting the array for every row. */
const DROPPED_SHARE = 0.1

export interface StoreCounts {
  stored: number
  dropped: number
}

/** Buffers one sensor's unwritten rows. */
export class Waiting {
  readonly counts: StoreCounts = { stored: 0, dropped: 0 }
  readonly #most: number
  #rows: StoredRow[] = []

  constructor(most: number) {
    this.#most = Math.max(1, Math.floor(most))
  }

  add(row: StoredRow): void {
    this.#rows.push(row)
    this.#trim()
  }

  takeAll(): readonly StoredRow[] {
    const rows = this.#rows
    this.#rows = []
    return rows
  }

  /** Requeues rows that failed to write, ahead of the rows added since. */
  putBack(rows: readonly StoredRow[]): void {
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

/** One result per sensor; undefined for a sensor excluded from the commit. */
type Outcomes = readonly (Written | undefined)[]

export class Store {
  readonly #worker: Worker
  readonly #waiting: readonly Waiting[]
  readonly #states: readonly SensorState[]
  #answer: PromiseWithResolvers<Outcomes> | undefined
  #ended: Error | undefined

  /** @param entry worker entry module that imports thread.ts for the `readings` role */
  constructor(entry: URL, databases: readonly DatabaseSettings[]) {
    this.#states = databases.map(({ file }) => readState(file))
    const workerData: StoreThreadSettings = { role: 'readings', databases }
    this.#worker = new Worker(entry, { workerData })
    this.#worker.on('message', (written: Outcomes) => this.#answer?.resolve(written))
    this.#worker.on('error', (error) => {
      this.#end(causeOf(error))
    })
    this.#worker.on('exit', () => {
      this.#end('exited')
    })
    this.#waiting = databases.map(
      ({ columns }) => new Waiting(MAXIMUM_WAITING / databases.length / (columns.length + ROW_ITSELF)),
    )
  }

  /** @param sensor index into `databases` */
  add(sensor: number, row: StoredRow): void {
    this.#waiting[sensor]?.add(row)
  }

  stateOf(sensor: number): SensorState {
    return this.#states[sensor] ?? new SensorState()
  }

  counts(sensor: number): Readonly<StoreCounts> {
    return this.#waiting[sensor]?.counts ?? { stored: 0, dropped: 0 }
  }

  /**
   * Writes all buffered rows and deletes expired ones. Calls must not overlap. Rejects if the writer thread has died.
   * @param includes selects the sensors to write
   */
  async commit(nowMs: number, includes: (sensor: number) => boolean = () => true): Promise<Outcomes> {
    if (this.#ended) throw this.#ended
    const changes = this.#waiting.map((waiting, sensor) =>
      includes(sensor) ? { rows: waiting.takeAll(), state: this.stateOf(sensor).takeChanges() } : undefined,
    )
    this.#answer = Promise.withResolvers()
    this.#worker.postMessage({ nowMs, changes } satisfies Batch)
    const written = await this.#answer.promise
    for (const [sensor, waiting] of this.#waiting.entries()) {
      const [outcome, sent] = [written[sensor], changes[sensor]]
      if (!outcome || !sent) continue
      waiting.counts.stored += outcome.stored
      if (!outcome.failure) continue
      waiting.putBack(sent.rows.slice(outcome.taken))
      this.stateOf(sensor).putBack(sent.state)
    }
    return written
  }

  async close(): Promise<void> {
    await this.#worker.terminate()
  }

  #end(cause: string): void {
    this.#ended ??= new Error(`readings writer thread failed: ${cause}`)
    this.#answer?.reject(this.#ended)
  }
}
