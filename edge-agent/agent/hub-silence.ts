// How long ago this node heard its hub, for whoever watches the node: without a hub it goes on as before, and nothing else tells.
export class HubSilence {
  readonly #now: () => number
  #heardMs: number

  /** Until the hub is heard, the silence counts from here. @param now milliseconds of a clock that does not jump */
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
