// Sends changed twins to the hub, one batch for each credit. While a batch is under way, or the link's share is used
// up, newer states replace older ones, so nothing queues behind a slow link or a busy hub.
import { TwinBatch, type TwinCredit } from '#federation/wire/generated/tributary.ts'

import { collectChanges } from './batch.ts'
import type { ReportLoop } from './report-loop.ts'

export interface SenderOptions {
  readonly loops: readonly ReportLoop[]
  readonly bytesPerSecond?: number | undefined
  /** Monotonic milliseconds. */
  readonly clock: () => number
}

interface Session {
  readonly id: number
  readonly send: (batch: TwinBatch) => void
  hasCredit: boolean
  isComplete: boolean
}

/** Keepalive pings queue behind a batch. This size crosses a link of 1 kB/s before they time out. */
const MAX_BATCH_BYTES = 6 * 1024
const MIN_BATCH_BYTES = 1024
/** The headers of gRPC, HTTP/2, TLS and TCP. */
const OVERHEAD_BYTES = 100

export class TwinSender {
  readonly #options: SenderOptions
  #loops: readonly ReportLoop[]
  #session: Session | undefined
  #nextMs = -Infinity
  #hasMore = false

  constructor(options: SenderOptions) {
    this.#options = options
    this.#loops = options.loops
  }

  /** Call when a stream ends: sessions of different streams are unrelated. */
  disconnect(): void {
    this.#session = undefined
  }

  takeCredit({ session: id }: TwinCredit, send: (batch: TwinBatch) => void): void {
    if (this.#session?.id === id) this.#session.hasCredit = true
    else {
      this.#session = { id, send, hasCredit: true, isComplete: false }
      for (const loop of this.#loops) loop.resendAll()
      this.#hasMore = true
    }
    // Otherwise the next tick sends, so that the changes in between share a batch.
    if (this.#hasMore) this.flush()
  }

  /** Call several times a second. */
  flush(): void {
    const { bytesPerSecond = Infinity, clock } = this.#options
    const session = this.#session
    if (!session?.hasCredit || clock() < this.#nextMs) return
    const maxBytes = Math.max(MIN_BATCH_BYTES, Math.min(MAX_BATCH_BYTES, bytesPerSecond))
    const { datasets, isFull } = collectChanges(this.#loops, maxBytes)
    const complete = !session.isComplete && this.#loops.every(({ isSynced }) => isSynced)
    this.#hasMore = isFull
    if (datasets.length === 0 && !complete) return
    // Rotate, so that one busy data set cannot starve the others.
    this.#loops = [...this.#loops.slice(1), ...this.#loops.slice(0, 1)]
    session.hasCredit = false
    session.isComplete ||= complete
    const batch = { session: session.id, datasets, complete }
    const bytes = OVERHEAD_BYTES + TwinBatch.encode(batch).finish().length
    this.#nextMs = clock() + (1000 * bytes) / bytesPerSecond
    session.send(batch)
  }
}
