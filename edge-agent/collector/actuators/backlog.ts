// Prevents a device's backlog from triggering outdated commands. Waits until the device has caught up, then releases
// only the newest sample. A constant clock lag is not a backlog. Times are monotonic milliseconds.

interface Dated {
  /** The time at which the sample's newest row became complete. */
  readonly overMs: number
}

/** If a row's delay exceeds the device's usual delay by this much, a backlog may be starting. */
const TOLERANCE_MS = 2_000
/** Time between checks. The backlog has ended if the rows' age drops by less than half this time per check. */
const CHECK_MS = 1_000
/** Caps the wait, because a device with a fast clock appears to catch up forever. */
const MAX_WAIT_MS = 10_000

export class Backlog<Sample extends Dated> {
  #usualAgeMs = 0
  #newest: { readonly sample: Sample; readonly ageMs: number } | undefined
  #sinceMs = 0
  #checked = { atMs: 0, ageMs: 0 }

  get isWaiting(): boolean {
    return this.#newest !== undefined
  }

  /** Returns false if the sample is current. Otherwise defers it, replacing any deferred sample. */
  defer(sample: Sample, nowMs: number): boolean {
    const ageMs = nowMs - sample.overMs
    if (!this.#newest) {
      if (ageMs <= this.#usualAgeMs + TOLERANCE_MS) {
        this.#usualAgeMs = Math.min(this.#usualAgeMs, ageMs)
        return false
      }
      this.#sinceMs = nowMs
      this.#checked = { atMs: nowMs, ageMs }
    }
    this.#newest = { sample, ageMs }
    return true
  }

  /** Returns the deferred sample once the backlog has ended. */
  release(nowMs: number): Sample | undefined {
    if (!this.#newest || nowMs - this.#checked.atMs < CHECK_MS) return undefined
    const { sample, ageMs } = this.#newest
    const isCatchingUp = this.#checked.ageMs - ageMs > CHECK_MS / 2
    this.#checked = { atMs: nowMs, ageMs }
    if (isCatchingUp && nowMs - this.#sinceMs < MAX_WAIT_MS) return undefined
    if (!isCatchingUp) this.#usualAgeMs = ageMs
    this.#newest = undefined
    return sample
  }
}
