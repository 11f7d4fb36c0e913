// A test clock that runs in real time. A test can speed it up to shorten the 30 s failover timeout. If the clock always
// ran fast, pods would also fail over from a hub or controller that is merely slow.
export class AcceleratedClock {
  readonly #fastSpeed: number
  #speed = 1
  /** The values of this clock and of the real clock when the speed last changed. */
  #from = { ownMs: 0, machineMs: 0 }

  /** @param speed speed factor after `accelerate()` */
  constructor(speed: number) {
    this.#fastSpeed = speed
  }

  /** Call this once the hub or edge controller has stopped responding. */
  accelerate(): void {
    this.#setSpeed(this.#fastSpeed)
  }

  /** Freezes the clock, so that no pod fails over until `accelerate()` is called. */
  stop(): void {
    this.#setSpeed(0)
  }

  now(): number {
    const { ownMs, machineMs } = this.#from
    return ownMs + this.#speed * (performance.now() - machineMs)
  }

  #setSpeed(speed: number): void {
    this.#from = { ownMs: this.now(), machineMs: performance.now() }
    this.#speed = speed
  }
}
