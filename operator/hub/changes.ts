// Tells the operator's watch which objects changed. After a message there is a pause of a second, and an object that changes several
// times in it is told once: each message makes the operator look at the whole object, so one with thousands of nodes rests longer. A change
// of its stage is told at once.
import type { Change } from '#federation/wire/generated/tributary.ts'

const COLLECT_MS = 1_000

interface Pending {
  readonly change: Change
  /** On the clock that never jumps. */
  readonly dueMs: number
}

export class Changes {
  readonly #subscribers = new Set<(changes: readonly Change[]) => void>()
  readonly #pending = new Map<string, Pending>()
  readonly #toldMs = new Map<string, number>()
  readonly #stages = new Map<string, string>()
  /** Runs while it is too soon to tell again. */
  #timer: NodeJS.Timeout | undefined
  #scheduled: NodeJS.Immediate | undefined

  readonly #onSubscribe: () => void

  constructor(onSubscribe: () => void = () => undefined) {
    this.#onSubscribe = onSubscribe
  }

  /**
   * @param stage of the object, such as a round's phase: it changes seldom, and when it does, subscribers are told at once
   * @param restMs between two messages about the object in one stage
   */
  notify(change: Change, stage: string, restMs = 0): void {
    const key = `${change.kind}/${change.uid}`
    const isTurn = stage !== (this.#stages.get(key) ?? '')
    const dueMs = isTurn ? 0 : (this.#toldMs.get(key) ?? -Infinity) + restMs
    this.#pending.set(key, { change, dueMs: Math.min(dueMs, this.#pending.get(key)?.dueMs ?? Infinity) })
    if (isTurn) this.#stages.set(key, stage)
    // Not within the call: what follows from the change in the same turn is told with it.
    if (!this.#timer || isTurn) this.#scheduled ??= setImmediate(() => this.#flush())
  }

  /** @returns ends the subscription */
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
    this.#timer = setTimeout(() => this.#flush(), COLLECT_MS)
    const nowMs = performance.now()
    const due = [...this.#pending].filter(([, { dueMs }]) => dueMs <= nowMs)
    if (due.length === 0) return
    for (const [key] of due) {
      this.#pending.delete(key)
      this.#toldMs.set(key, nowMs)
    }
    const changes = due.map(([, { change }]) => change)
    for (const subscriber of this.#subscribers) subscriber(changes)
  }
}
