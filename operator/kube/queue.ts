// A deduplicating work queue. A key is queued at most once and goes to one worker at a time. Keys become ready at the
// earliest requested time, back off after failures, and cool down between runs. Idle keys use no memory.

import { backoffMs } from '#util/backoff.ts'
import type { Clock } from '#util/clock.ts'
import type { Key, Random } from './types.ts'

export interface QueueOptions {
  clock: Clock
  random: Random
  /** Backoff after the first failure; doubles with each further one. Default 500 ms. */
  backOffMinMs?: number | undefined
  /** Default 5 minutes. */
  backOffMaxMs?: number | undefined
  /** After a run, a key cools down for four times the run's duration, up to this limit. Default 0 (no cooldown). */
  maxCooldownMs?: number | undefined
}

const COOLDOWN_FACTOR = 4

type Entry = { failures: number } & (
  | { phase: 'waiting'; dueAt: number; cancel: () => void }
  | { phase: 'ready' }
  | { phase: 'active'; sinceMs: number; againAt?: number }
  | { phase: 'cooldown'; untilMs: number; cancel: () => void }
)

export class WorkQueue {
  readonly #clock: Clock
  readonly #random: Random
  readonly #backoff: { readonly initialMs: number; readonly maximumMs: number }
  readonly #maxCooldownMs: number
  readonly #entries = new Map<Key, Entry>()
  /** Ready keys, in the order in which they became ready. */
  readonly #ready = new Set<Key>()
  readonly #takers: ((key: Key | undefined) => void)[] = []
  #stopped = false

  constructor({
    clock,
    random,
    backOffMinMs = 500,
    backOffMaxMs = 300_000,
    maxCooldownMs = 0,
  }: QueueOptions) {
    this.#maxCooldownMs = maxCooldownMs
    this.#clock = clock
    this.#random = random
    this.#backoff = { initialMs: backOffMinMs, maximumMs: backOffMaxMs }
  }

  /** Number of keys that are ready for a worker. */
  get depth(): number {
    return this.#ready.size
  }

  /** Number of tracked keys: waiting, ready, in flight or cooling down. */
  get size(): number {
    return this.#entries.size
  }

  /** Enqueues the key as soon as possible. Repeated requests coalesce into one run, at the earliest requested time. */
  add(key: Key): void {
    this.addAfter(key, 0)
  }

  addAfter(key: Key, delayMs: number): void {
    if (this.#stopped) return
    const dueAt = this.#clock.monotonic() + Math.max(0, delayMs)
    const entry = this.#entries.get(key)
    if (!entry) this.#schedule(key, dueAt, 0)
    else if (entry.phase === 'cooldown') {
      entry.cancel()
      this.#schedule(key, Math.max(dueAt, entry.untilMs), 0)
    } else if (entry.phase === 'active') entry.againAt = Math.min(entry.againAt ?? Infinity, dueAt)
    else if (entry.phase === 'waiting' && dueAt < entry.dueAt) {
      entry.cancel()
      this.#schedule(key, dueAt, entry.failures)
    }
  }

  /** Waits for the next key, which stays in flight until `done` or `fail`. Returns undefined once stopped. */
  take(): Promise<Key | undefined> {
    if (this.#stopped) return Promise.resolve(undefined)
    return new Promise((resolve) => {
      this.#takers.push(resolve)
      this.#dispatch()
    })
  }

  /** Completes a successful run and resets the key's backoff. */
  done(key: Key): void {
    const { sinceMs, againAt } = this.#finishRun(key)
    const now = this.#clock.monotonic()
    const cooldownMs = this.#stopped ? 0 : Math.min(this.#maxCooldownMs, COOLDOWN_FACTOR * (now - sinceMs))
    if (againAt !== undefined) this.#schedule(key, Math.max(againAt, now + cooldownMs), 0)
    else if (cooldownMs > 0) this.#startCooldown(key, cooldownMs)
  }

  /** Completes a failed run and requeues the key with backoff. Returns the delay. */
  fail(key: Key, atLeastMs = 0): number {
    const { failures, againAt } = this.#finishRun(key)
    const now = this.#clock.monotonic()
    const delayMs = Math.max(atLeastMs, backoffMs(this.#backoff, failures, this.#random()))
    // A change during the run may fix the failure, so retry soon. Wait briefly in case the run caused that change.
    const soonest = now + Math.max(atLeastMs, this.#backoff.initialMs)
    const dueAt = Math.min(now + delayMs, Math.max(againAt ?? Infinity, soonest))
    this.#schedule(key, dueAt, failures + 1)
    return dueAt - now
  }

  /** Stops handing out keys. Keys in flight may still complete. */
  stop(): void {
    this.#stopped = true
    for (const [key, entry] of this.#entries) {
      if (entry.phase === 'waiting' || entry.phase === 'cooldown') entry.cancel()
      if (entry.phase !== 'active') this.#entries.delete(key)
    }
    this.#ready.clear()
    for (const resolve of this.#takers.splice(0)) resolve(undefined)
  }

  #finishRun(key: Key): Entry & { phase: 'active' } {
    const entry = this.#entries.get(key)
    if (entry?.phase !== 'active') throw new Error(`queue: "${key}" is not in flight`)
    this.#entries.delete(key)
    return entry
  }

  /** Changes that arrive during the cooldown wait for it to end. */
  #startCooldown(key: Key, cooldownMs: number): void {
    const cancel = this.#clock.after(cooldownMs, () => {
      this.#entries.delete(key)
    })
    this.#entries.set(key, {
      phase: 'cooldown',
      untilMs: this.#clock.monotonic() + cooldownMs,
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
