// Concurrency limiter with a bounded queue and a queue timeout.

export interface Limits {
  readonly running: number
  readonly waiting: number
  readonly waitMs: number
}

export class ConcurrencyLimiter {
  readonly #limits: Limits
  readonly #waiting = new Set<() => void>()
  #running = 0

  constructor(limits: Limits) {
    this.#limits = limits
  }

  /** Rejects without starting the work if the queue is full or the wait times out. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#running < this.#limits.running) this.#running += 1
    else await this.#waitForSlot()
    try {
      return await work()
    } finally {
      this.#release()
    }
  }

  async #waitForSlot(): Promise<void> {
    if (this.#waiting.size >= this.#limits.waiting) throw new Error('too many queued requests')
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#waiting.delete(start)
        reject(new Error('timed out in the queue'))
      }, this.#limits.waitMs)
      const start = (): void => {
        clearTimeout(timer)
        resolve()
      }
      this.#waiting.add(start)
    })
  }

  /** Hands the slot to the oldest waiter. */
  #release(): void {
    const [next] = this.#waiting
    if (next) {
      this.#waiting.delete(next)
      next()
    } else this.#running -= 1
  }
}
