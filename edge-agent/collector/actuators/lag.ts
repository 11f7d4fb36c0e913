// Tells a device whose clock is behind from one that sends its buffer. The rows of both are outdated, but those from a
// buffer get younger. Times are monotonic milliseconds.

/** A row must be this much younger than the earlier ones to count as progress. */
const PROGRESS_MS = 1_000
const MAX_PATIENCE_MS = 30_000

export class Lag {
  /** The youngest of the outdated rows since the last current one. */
  #best: { readonly ageMs: number; readonly atMs: number } | undefined
  #isReported = false
  readonly #patienceMs: number

  /** @param failSafeMs the problem is reported no later than the fail-safe that it explains */
  constructor(failSafeMs: number) {
    this.#patienceMs = Math.min(MAX_PATIENCE_MS, failSafeMs)
  }

  recordOutdated(ageMs: number, nowMs: number): void {
    if (ageMs < (this.#best?.ageMs ?? Infinity) - PROGRESS_MS) this.#best = { ageMs, atMs: nowMs }
    this.#isReported = false
  }

  recordCurrent(): void {
    this.#best = undefined
  }

  /** Returns true if the device has stopped catching up, at most once for each outdated row. */
  takeProblem(nowMs: number): boolean {
    if (!this.#best || this.#isReported || nowMs - this.#best.atMs < this.#patienceMs) return false
    this.#isReported = true
    return true
  }
}
