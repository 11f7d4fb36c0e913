// Tracks the time since the last hub contact. Offline nodes keep serving, so nothing else reveals an outage.
export class HubSilence {
  readonly #now: () => number
  #lastContactMs: number

  /** Until the first contact, silence is measured from construction. `now` is a monotonic clock in milliseconds. */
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
