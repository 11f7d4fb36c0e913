// Decides when to relist despite a healthy watch. It relists soon after an outage, because a restored API server never
// reports the changes that it lost. Otherwise it relists rarely: a list of 10,000 nodes is 100 MB.

import type { Clock } from '#util/clock.ts'
import type { Random } from './types.ts'

export interface RelistIntervals {
  /** Maximum age of a list. Jitter shortens it by up to half, so that replicas do not relist at the same time. */
  relistAfterMs: number
  /** Maximum age of a list after a server outage. */
  relistAfterOutageMs: number
}

export class RelistSchedule {
  readonly #limits: RelistIntervals
  readonly #clock: Clock
  readonly #random: Random
  #listedAt = 0
  #limitMs = Infinity

  constructor(limits: RelistIntervals, clock: Clock, random: Random) {
    this.#limits = limits
    this.#clock = clock
    this.#random = random
  }

  get isDue(): boolean {
    return this.#clock.monotonic() - this.#listedAt >= this.#limitMs
  }

  recordList(): void {
    const { relistAfterMs } = this.#limits
    this.#listedAt = this.#clock.monotonic()
    this.#limitMs = relistAfterMs / 2 + (relistAfterMs / 2) * this.#random()
  }

  recordOutage(): void {
    this.#limitMs = Math.min(this.#limitMs, this.#limits.relistAfterOutageMs)
  }
}
