// Counts the bytes that a campaign's pods download between the ends of two rounds. The count is only in memory until
// the round closes, so a restart makes it a lower bound.
import type { SentRecord } from '../store/results.ts'

export class SentBytes {
  #bytes = 0
  #isPartial = false

  add(bytes: number): void {
    this.#bytes += bytes
  }

  markPartial(): void {
    this.#isPartial = true
  }

  read(): SentRecord {
    return { bytes: this.#bytes, ...(this.#isPartial && { isPartial: true }) }
  }

  /** Call once `saved` is persisted. Bytes that were sent meanwhile count for the next round. */
  subtract(saved: SentRecord): void {
    this.#bytes -= saved.bytes
    this.#isPartial = false
  }
}
