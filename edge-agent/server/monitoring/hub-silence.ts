// Tracks the time since the last hub contact. A disconnected node keeps serving, so nothing else reveals the outage.
export class HubSilence {
  readonly #now: () => number
  #lastContactMs: number

  /** Measures from construction until the first contact. `now` is a monotonic clock in milliseconds. */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now
    this.#lastContactMs = now()
  }

  recordContact(secondsAgo: number): void {
    this.#lastContactMs = this.#now() - secondsAgo * 1000
  }

  get seconds(): number {
    return (this.#now() - this.#lastContactMs) / 1000
  }
}
