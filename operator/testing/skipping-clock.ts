// A real clock that a test can move forward, so that it need not wait for long timers.
import type { Clock } from '#util/clock.ts'

interface Timer {
  readonly dueMs: number
  readonly fire: () => void
}

export class SkippingClock implements Clock {
  readonly #real: Clock
  readonly #timers = new Set<Timer>()
  #offsetMs = 0

  constructor(real: Clock) {
    this.#real = real
  }

  now(): number {
    return this.#real.now() + this.#offsetMs
  }

  monotonic(): number {
    return this.#real.monotonic() + this.#offsetMs
  }

  after(delayMs: number, callback: () => void): () => void {
    const cancel = (): void => {
      cancelReal()
      this.#timers.delete(timer)
    }
    const fire = (): void => {
      cancel()
      callback()
    }
    const timer = { dueMs: this.monotonic() + delayMs, fire }
    const cancelReal = this.#real.after(delayMs, fire)
    this.#timers.add(timer)
    return cancel
  }

  /** Fires the timers that become due. */
  skip(ms: number): void {
    this.#offsetMs += ms
    for (const timer of [...this.#timers])
      if (timer.dueMs <= this.monotonic() && this.#timers.has(timer)) timer.fire()
  }
}
