// Shares the answers of slow requests between polls and tabs. A poll never waits long for one, because a few waiting
// polls would occupy all of the browser's connections.
import type { Clock } from '#util/clock.ts'
import { LruMap } from '#util/lru-map.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'

const MAX_ENTRIES = 64
const MAX_WAIT_MS = 300
/** Exceeds the timeout of a request, so a page that keeps polling always has an answer. */
const MAX_AGE_MS = 30_000

interface Entry<Value> {
  answer?: { value: Value; at: number }
  loading?: Promise<void> | undefined
}

export class RecentAnswers<Value> {
  readonly #entries = new LruMap<Entry<Value>>(MAX_ENTRIES)
  readonly #clock: Clock
  readonly #refreshMs: number

  constructor(clock: Clock, refreshMs: number) {
    this.#clock = clock
    this.#refreshMs = refreshMs
  }

  /** Returns undefined while the first answer is pending. `load` must return its failures as values. */
  async get(key: string, load: () => Promise<Value>): Promise<Value | undefined> {
    const entry = this.#entries.getOrInsertComputed(key, () => ({}))
    if (this.#getAge(entry) >= this.#refreshMs)
      entry.loading ??= load().then((value) => {
        entry.answer = { value, at: this.#clock.now() }
        entry.loading = undefined
      })
    if (this.#getAge(entry) > MAX_AGE_MS) {
      const done = new AbortController()
      await Promise.race([entry.loading, sleepUnlessAborted(MAX_WAIT_MS, done.signal, this.#clock)])
      done.abort()
    }
    return this.#getAge(entry) > MAX_AGE_MS ? undefined : entry.answer?.value
  }

  /** Uses the wall clock, which counts a laptop's sleep. It may also be set back. */
  #getAge({ answer }: Entry<Value>): number {
    return answer ? Math.abs(this.#clock.now() - answer.at) : Infinity
  }
}
