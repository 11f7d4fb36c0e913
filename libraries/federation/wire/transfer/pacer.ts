// Limits a sender to an even byte rate by computing a delay after each chunk. A sender that falls behind, for example
// on a slow disk, may catch up by at most 100 ms. This keeps bursts small.

/** A lower rate would be indistinguishable from a stalled connection. */
export const MIN_BYTES_PER_SECOND = 1024

const MAX_CATCH_UP_MS = 100
/** Keeps the delays between chunks short. */
const CHUNKS_PER_SECOND = 8

export class Pacer {
  readonly bytesPerSecond: number
  #dueMs = -Infinity

  /** @param bytesPerSecond at least MIN_BYTES_PER_SECOND */
  constructor(bytesPerSecond: number) {
    this.bytesPerSecond = bytesPerSecond
  }

  /** Maximum number of bytes to send between two delays. */
  get chunkBytes(): number {
    return Math.ceil(this.bytesPerSecond / CHUNKS_PER_SECOND)
  }

  /** Returns the delay after sending `bytes`. `nowMs` must come from a monotonic clock. */
  waitMs(bytes: number, nowMs: number): number {
    this.#dueMs = Math.max(this.#dueMs, nowMs - MAX_CATCH_UP_MS) + (1000 * bytes) / this.bytesPerSecond
    return Math.max(0, this.#dueMs - nowMs)
  }
}
