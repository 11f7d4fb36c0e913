// Tracks the time since the last hub contact. A disconnected node keeps serving, so nothing else reveals the outage.
export class HubSilence {
  readonly #now: () => number
  #heardMs: number

  /** Counts from construction until the first contact. @param now monotonic clock, in milliseconds */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now
    this.#heardMs = now()
  }

  heard(secondsAgo: number): void {
    this.#heardMs = this.#now() - secondsAgo * 1000
  }

  get seconds(): number {
    return (this.#now() - this.#heardMs) / 1000
  }
}
