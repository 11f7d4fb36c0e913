// A token bucket for each key. A bucket holds two seconds' worth of requests.
import type { WallClock } from '#util/clock.ts'
import { LruMap } from '#util/lru-map.ts'

export class RateLimiter {
  readonly #buckets = new LruMap<{ tokens: number; atMs: number }>()
  readonly #perSecond: number
  readonly #clock: WallClock

  constructor(perSecond: number, clock: WallClock) {
    this.#perSecond = perSecond
    this.#clock = clock
  }

  /** Returns false if the key has used up its requests. */
  take(key: string): boolean {
    const nowMs = this.#clock.now()
    const capacity = 2 * this.#perSecond
    const bucket = this.#buckets.getOrInsertComputed(key, () => ({ tokens: capacity, atMs: nowMs }))
    const elapsedSeconds = Math.max(0, nowMs - bucket.atMs) / 1000
    bucket.tokens = Math.min(capacity, bucket.tokens + elapsedSeconds * this.#perSecond)
    bucket.atMs = nowMs
    if (bucket.tokens < 1) return false
    bucket.tokens -= 1
    return true
  }
}
