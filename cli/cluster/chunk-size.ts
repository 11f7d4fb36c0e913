// Sizes the chunks of a transfer so that each request ends well within the API server's 60 s, even on a slow link.
import { MAX_TRANSFER_BYTES } from '#federation/wire/subresources.ts'

const MIN_BYTES = 16 * 1024
const FIRST_BYTES = 128 * 1024
const TARGET_MS = 5_000

export class ChunkSize {
  readonly #now: () => number
  #bytes = FIRST_BYTES
  #startedMs: number | undefined

  constructor(now: () => number = () => performance.now()) {
    this.#now = now
  }

  /** Call just before each request. */
  next(hasFailed: boolean): number {
    const nowMs = this.#now()
    if (this.#startedMs !== undefined) {
      const factor = hasFailed ? 0.5 : Math.min(2, TARGET_MS / (nowMs - this.#startedMs))
      this.#bytes = Math.max(MIN_BYTES, Math.min(MAX_TRANSFER_BYTES, Math.floor(this.#bytes * factor)))
    }
    this.#startedMs = nowMs
    return this.#bytes
  }
}
