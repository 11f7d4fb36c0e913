// Passes rows and state to the writer thread. A bounded buffer drops and counts the oldest rows when full.
import { redactError } from '#lib/redact-errors.ts'
import { expectReply, RequestWorker } from '#lib/worker-requests.ts'
import type { DatabaseSettings, StoredRow } from './database.ts'
import type { Batch, BatchReply, StoreThreadSettings } from './messages.ts'
import { SensorState, readState } from './state.ts'

/** Buffer budget for all sensors, counted in numbers: about ten seconds at 10,000 small rows per second. */
const MAX_BUFFERED_VALUES = 2_000_000
/** Object overhead per row, counted in numbers. */
const ROW_OVERHEAD = 10
/** Share of a full buffer dropped at a time, to avoid shifting the array for every row. */
const DROPPED_SHARE = 0.1

export interface StoreCounts {
  stored: number
  dropped: number
}

export class RowBuffer {
  readonly counts: StoreCounts = { stored: 0, dropped: 0 }
  readonly #capacity: number
  #rows: StoredRow[] = []

  constructor(capacity: number) {
    this.#capacity = Math.max(1, Math.floor(capacity))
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
  requeue(rows: readonly StoredRow[]): void {
    this.#rows = [...rows, ...this.#rows]
    this.#trim()
  }

  #trim(): void {
    const excess = this.#rows.length - this.#capacity
    if (excess <= 0) return
    const dropped = Math.max(excess, Math.floor(this.#capacity * DROPPED_SHARE))
    this.#rows.splice(0, dropped)
    this.counts.dropped += dropped
  }
}

type Outcomes = BatchReply['results']

export class Store {
  readonly #worker: RequestWorker<Batch, BatchReply>
  readonly #buffers: readonly RowBuffer[]
  readonly #states: readonly SensorState[]

  /** @param entry worker entry module that imports thread.ts for the `readings` role */
  constructor(entry: URL, databases: readonly DatabaseSettings[]) {
    this.#states = databases.map(({ file }) => readState(file))
    const workerData: StoreThreadSettings = { role: 'readings', databases }
    this.#worker = new RequestWorker(entry, {
      workerData,
      toCrashError: (error) => new Error(`readings writer thread failed: ${redactError(error)}`),
      toExitError: () => new Error('readings writer thread failed: exited'),
    })
    this.#buffers = databases.map(
      ({ columns }) =>
        new RowBuffer(MAX_BUFFERED_VALUES / databases.length / (columns.length + ROW_OVERHEAD)),
    )
  }

  /** @param sensor index into `databases` */
  add(sensor: number, row: StoredRow): void {
    this.#buffers[sensor]?.add(row)
  }

  getState(sensor: number): SensorState {
    return this.#states[sensor] ?? new SensorState()
  }

  counts(sensor: number): Readonly<StoreCounts> {
    return this.#buffers[sensor]?.counts ?? { stored: 0, dropped: 0 }
  }

  /** Writes the selected sensors' rows and deletes expired rows. Calls must not overlap. Rejects if the thread died. */
  async commit(nowMs: number, includes: (sensor: number) => boolean = () => true): Promise<Outcomes> {
    if (this.#worker.exitError) throw this.#worker.exitError
    const changes = this.#buffers.map((buffer, sensor) =>
      includes(sensor) ? { rows: buffer.takeAll(), state: this.getState(sensor).takeChanges() } : undefined,
    )
    const reply = await this.#worker.request({ kind: 'write', nowMs, changes })
    const written = expectReply(reply, 'written').results
    for (const [sensor, buffer] of this.#buffers.entries()) {
      const [outcome, sent] = [written[sensor], changes[sensor]]
      if (!outcome || !sent) continue
      buffer.counts.stored += outcome.stored
      if (!outcome.failure) continue
      buffer.requeue(sent.rows.slice(outcome.taken))
      this.getState(sensor).requeue(sent.state)
    }
    return written
  }

  async close(): Promise<void> {
    await this.#worker.terminate()
  }
}
