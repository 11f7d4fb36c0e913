// Passes rows and state to the writer thread. A full buffer drops its oldest rows and counts them.
import { redactError } from '#util/redact-errors.ts'
import { expectReply, RequestWorker } from '#util/worker-requests.ts'
import type { DatabaseSettings, StoredRow } from './database.ts'
import type { Batch, BatchReply, StoreThreadSettings } from './messages.ts'
import { SensorState, readState } from './state.ts'

/** How many values may be buffered for all sensors: about ten seconds at 10,000 small rows per second. */
const MAX_BUFFERED_VALUES = 2_000_000
/** The memory overhead of a row object, expressed as an equivalent number of values. */
const ROW_OVERHEAD = 10
/** How many bytes of frames may be buffered for all sensors. Each sensor can buffer at least one frame. */
const MAX_BUFFERED_FRAME_BYTES = 32 * 1024 * 1024
/** A full buffer drops this fraction of its rows at once, to avoid shifting the array for every new row. */
const DROPPED_SHARE = 0.1

export interface StoreCounts {
  stored: number
  dropped: number
}

export class RowBuffer {
  readonly counts: StoreCounts = { stored: 0, dropped: 0 }
  readonly #capacity: number
  #rows: StoredRow[] = []
  #size = 0

  /** @param capacity in rows; for frames, in bytes */
  constructor(capacity: number) {
    this.#capacity = Math.max(1, Math.floor(capacity))
  }

  add(row: StoredRow): void {
    this.#rows.push(row)
    this.#size += getSize(row)
    this.#trim()
  }

  takeAll(): readonly StoredRow[] {
    const rows = this.#rows
    this.#rows = []
    this.#size = 0
    return rows
  }

  /** Returns unwritten rows to the front of the buffer. */
  requeue(rows: readonly StoredRow[]): void {
    this.#rows = [...rows, ...this.#rows]
    for (const row of rows) this.#size += getSize(row)
    this.#trim()
  }

  #trim(): void {
    const excess = this.#size - this.#capacity
    if (excess <= 0) return
    const keptSize = this.#size - Math.max(excess, Math.floor(this.#capacity * DROPPED_SHARE))
    let dropped = 0
    for (const row of this.#rows) {
      if (this.#size <= keptSize) break
      this.#size -= getSize(row)
      dropped += 1
    }
    this.#rows.splice(0, dropped)
    this.counts.dropped += dropped
  }
}

function getSize({ frame }: StoredRow): number {
  return frame ? frame.jpeg.length : 1
}

function getCapacity({ columns, maxFrameBytes }: DatabaseSettings, sensors: number): number {
  if (maxFrameBytes !== undefined) return Math.max(maxFrameBytes, MAX_BUFFERED_FRAME_BYTES / sensors)
  return MAX_BUFFERED_VALUES / sensors / (columns.length + ROW_OVERHEAD)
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
    this.#buffers = databases.map((database) => new RowBuffer(getCapacity(database, databases.length)))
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

  /** Writes the selected sensors' rows and deletes expired rows. Calls must not overlap. Rejects on thread exit. */
  async commit(nowMs: number, includes: (sensor: number) => boolean = () => true): Promise<Outcomes> {
    if (this.#worker.exitError) throw this.#worker.exitError
    const changes = this.#buffers.map((buffer, sensor) =>
      includes(sensor) ? { rows: buffer.takeAll(), state: this.getState(sensor).takeChanges() } : undefined,
    )
    const reply = await this.#worker.request({ kind: 'write', nowMs, changes })
    const written = expectReply(reply, 'written').results
    for (const [sensor, buffer] of this.#buffers.entries()) {
      const outcome = written[sensor]
      const sent = changes[sensor]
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
