// A work queue of keys. Per key: in the queue at most once, in flight at most once, woken at the earliest moment
// that anybody asked for, slowed down after failures. A busy key rests between its flights. A key that is idle leaves nothing
// behind.

import { backoffMs } from '#federation/wire/backoff.ts'
import type { Clock } from './clock.ts'
import type { Key, Random } from './types.ts'

export interface QueueOptions {
  clock: Clock
  random: Random
  /** First back-off after a failure; doubles with each further one. 500 ms unless told. */
  backOffMinMs?: number | undefined
  /** 5 minutes unless told. */
  backOffMaxMs?: number | undefined
  /** After a flight a key rests four times as long as that took, at most so long; not at all unless told. */
  longestRestMs?: number | undefined
}

const REST = 4

export interface WorkQueue {
  /** Keys that are ready and wait for a worker. */
  readonly depth: number
  /** Keys known at all: waiting, ready or in flight. */
  readonly size: number
  /** As soon as possible. Already there, waiting or in flight: once more at most, at the earliest asked moment. */
  add(key: Key): void
  addAfter(key: Key, delayMs: number): void
  /** The next key, in flight until `done` or `fail`; undefined once stopped. */
  take(): Promise<Key | undefined>
  /** Ends a flight that went well and forgets earlier failures. */
  done(key: Key): void
  /** Ends a flight that failed: the key comes again after its back-off. Returns that delay. */
  fail(key: Key, atLeastMs?: number): number
  /** Nothing is taken any more; what is in flight may end. */
  stop(): void
}

type Entry = { failures: number } & (
  | { phase: 'waiting'; dueAt: number; cancel: () => void }
  | { phase: 'ready' }
  | { phase: 'active'; sinceMs: number; againAt?: number }
  | { phase: 'resting'; untilMs: number; cancel: () => void }
)

export function createWorkQueue(options: QueueOptions): WorkQueue {
  return new KeyQueue(options)
}

class KeyQueue implements WorkQueue {
  readonly #clock: Clock
  readonly #random: Random
  readonly #backOff: { readonly initialMs: number; readonly maximumMs: number }
  readonly #longestRestMs: number
  readonly #entries = new Map<Key, Entry>()
  /** In the order in which they became ready. */
  readonly #ready = new Set<Key>()
  readonly #takers: ((key: Key | undefined) => void)[] = []
  #stopped = false

  constructor({
    clock,
    random,
    backOffMinMs = 500,
    backOffMaxMs = 300_000,
    longestRestMs = 0,
  }: QueueOptions) {
    this.#longestRestMs = longestRestMs
    this.#clock = clock
    this.#random = random
    this.#backOff = { initialMs: backOffMinMs, maximumMs: backOffMaxMs }
  }

  get depth(): number {
    return this.#ready.size
  }

  get size(): number {
    return this.#entries.size
  }

  add(key: Key): void {
    this.addAfter(key, 0)
  }

  addAfter(key: Key, delayMs: number): void {
    if (this.#stopped) return
    const dueAt = this.#clock.monotonic() + Math.max(0, delayMs)
    const entry = this.#entries.get(key)
    if (!entry) this.#schedule(key, dueAt, 0)
    else if (entry.phase === 'resting') {
      entry.cancel()
      this.#schedule(key, Math.max(dueAt, entry.untilMs), 0)
    } else if (entry.phase === 'active') entry.againAt = Math.min(entry.againAt ?? Infinity, dueAt)
    else if (entry.phase === 'waiting' && dueAt < entry.dueAt) {
      entry.cancel()
      this.#schedule(key, dueAt, entry.failures)
    }
  }

  take(): Promise<Key | undefined> {
    if (this.#stopped) return Promise.resolve(undefined)
    return new Promise((resolve) => {
      this.#takers.push(resolve)
      this.#dispatch()
    })
  }

  done(key: Key): void {
    const { sinceMs, againAt } = this.#land(key)
    const now = this.#clock.monotonic()
    const restMs = this.#stopped ? 0 : Math.min(this.#longestRestMs, REST * (now - sinceMs))
    if (againAt !== undefined) this.#schedule(key, Math.max(againAt, now + restMs), 0)
    else if (restMs > 0) this.#rest(key, restMs)
  }

  fail(key: Key, atLeastMs = 0): number {
    const { failures, againAt } = this.#land(key)
    const now = this.#clock.monotonic()
    const delayMs = Math.max(atLeastMs, backoffMs(this.#backOff, failures, this.#random()))
    // News that came during the flight may be what it needs, or its own doing: not at once, but soon.
    const soonest = now + Math.max(atLeastMs, this.#backOff.initialMs)
    const dueAt = Math.min(now + delayMs, Math.max(againAt ?? Infinity, soonest))
    this.#schedule(key, dueAt, failures + 1)
    return dueAt - now
  }

  stop(): void {
    this.#stopped = true
    for (const [key, entry] of this.#entries) {
      if (entry.phase === 'waiting' || entry.phase === 'resting') entry.cancel()
      if (entry.phase !== 'active') this.#entries.delete(key)
    }
    this.#ready.clear()
    for (const resolve of this.#takers.splice(0)) resolve(undefined)
  }

  #land(key: Key): Entry & { phase: 'active' } {
    const entry = this.#entries.get(key)
    if (entry?.phase !== 'active') throw new Error(`queue: "${key}" is not in flight`)
    this.#entries.delete(key)
    return entry
  }

  /** News that comes meanwhile waits for the end of it. */
  #rest(key: Key, restMs: number): void {
    const cancel = this.#clock.after(restMs, () => {
      this.#entries.delete(key)
    })
    this.#entries.set(key, {
      phase: 'resting',
      untilMs: this.#clock.monotonic() + restMs,
      cancel,
      failures: 0,
    })
  }

  #schedule(key: Key, dueAt: number, failures: number): void {
    if (this.#stopped) return
    const delayMs = dueAt - this.#clock.monotonic()
    if (delayMs <= 0) {
      this.#makeReady(key, failures)
      return
    }
    const cancel = this.#clock.after(delayMs, () => {
      this.#makeReady(key, failures)
    })
    this.#entries.set(key, { phase: 'waiting', dueAt, cancel, failures })
  }

  #makeReady(key: Key, failures: number): void {
    this.#entries.set(key, { phase: 'ready', failures })
    this.#ready.add(key)
    this.#dispatch()
  }

  #dispatch(): void {
    for (const key of this.#ready) {
      const resolve = this.#takers.shift()
      if (!resolve) return
      this.#ready.delete(key)
      const { failures = 0 } = this.#entries.get(key) ?? {}
      this.#entries.set(key, { phase: 'active', sinceMs: this.#clock.monotonic(), failures })
      resolve(key)
    }
  }
}
