// The last reports of disconnected collectors. The hub is not told when a DeviceProfile is deleted, so the oldest
// reports are dropped when the size limit is reached.
import type { ValidCollectorReport } from './collector-report.ts'

/** Measured as JSON. Enough for 10,000 collectors with a few sensors each. */
const MAX_BYTES = 8 * 2 ** 20

export interface LastReport {
  readonly report: ValidCollectorReport
  readonly lastSeenMs: number
}

export class LastReports {
  /** Oldest first. */
  readonly #entries = new Map<string, LastReport & { readonly bytes: number }>()
  #bytes = 0

  get(key: string): LastReport | undefined {
    return this.#entries.get(key)
  }

  set(key: string, last: LastReport): void {
    this.delete(key)
    const bytes = key.length + JSON.stringify(last).length
    this.#entries.set(key, { ...last, bytes })
    this.#bytes += bytes
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes <= MAX_BYTES) break
      this.delete(oldest)
    }
  }

  delete(key: string): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0
    this.#entries.delete(key)
  }
}
