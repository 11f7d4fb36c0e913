// Notifies the operator of changed objects, in one batch per second. Objects with thousands of nodes are throttled
// further, because each notification causes a full reconcile. Stage changes bypass both delays.
import type { Change } from '#federation/wire/generated/tributary.ts'

const BATCH_INTERVAL_MS = 1_000

interface Pending {
  readonly change: Change
  /** Monotonic time (`performance.now()`). */
  readonly dueMs: number
}

export class ChangeNotifier {
  readonly #subscribers = new Set<(changes: readonly Change[]) => void>()
  readonly #pending = new Map<string, Pending>()
  readonly #lastSentMs = new Map<string, number>()
  readonly #stages = new Map<string, string>()
  /** Set during the one-second pause after a batch. */
  #timer: NodeJS.Timeout | undefined
  #scheduled: NodeJS.Immediate | undefined

  readonly #onSubscribe: () => void

  constructor(onSubscribe: () => void = () => undefined) {
    this.#onSubscribe = onSubscribe
  }

  /** Sends at once if `stage` (such as a round's phase) has changed. Other notifications are `throttleMs` apart. */
  notify(change: Change, stage: string, throttleMs = 0): void {
    const key = `${change.kind}/${change.uid}`
    const isNewStage = stage !== (this.#stages.get(key) ?? '')
    const dueMs = isNewStage ? 0 : (this.#lastSentMs.get(key) ?? -Infinity) + throttleMs
    this.#pending.set(key, { change, dueMs: Math.min(dueMs, this.#pending.get(key)?.dueMs ?? Infinity) })
    if (isNewStage) this.#stages.set(key, stage)
    // Deferred, so that other changes made in the same tick join the batch.
    if (!this.#timer || isNewStage) this.#scheduled ??= setImmediate(() => this.#flush())
  }

  /** @returns a function that unsubscribes */
  subscribe(subscriber: (changes: readonly Change[]) => void): () => void {
    this.#subscribers.add(subscriber)
    this.#onSubscribe()
    return () => this.#subscribers.delete(subscriber)
  }

  stop(): void {
    clearTimeout(this.#timer)
    clearImmediate(this.#scheduled)
    this.#subscribers.clear()
  }

  #flush(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#scheduled = undefined
    if (this.#pending.size === 0) return
    this.#timer = setTimeout(() => this.#flush(), BATCH_INTERVAL_MS)
    const nowMs = performance.now()
    const due = [...this.#pending].filter(([, { dueMs }]) => dueMs <= nowMs)
    if (due.length === 0) return
    for (const [key] of due) {
      this.#pending.delete(key)
      this.#lastSentMs.set(key, nowMs)
    }
    const changes = due.map(([, { change }]) => change)
    for (const subscriber of this.#subscribers) subscriber(changes)
  }
}
