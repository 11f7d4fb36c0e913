// Throttles change notifications so that they use about 10% of the time. The first change after a quiet period is
// reported at once. Later changes are coalesced. Node and zone observers also see campaign-wide changes.

const MIN_COOLDOWN_MS = 5
/** The cooldown is the duration of the last notification multiplied by this factor. */
const COOLDOWN_FACTOR = 9
/**
 * So much cooldown may be owed before any is taken. The steps of a masked round follow each other in a short burst, and
 * would otherwise each wait, although they use far less than their share of the time.
 */
const BURST_MS = 200
/** Caps the cooldown, because a machine suspend makes a notification appear to take very long. */
const MAX_COOLDOWN_MS = 2_000

export class Observers {
  /** Maps each observer to the key that it watches. An observer without a key watches everything. */
  readonly #observers = new Map<() => void, string | undefined>()
  /** Keys changed since the last notification. */
  #changed: 'nothing' | 'all' | Set<string> = 'nothing'
  #scheduled: NodeJS.Immediate | undefined
  /** Set during the cooldown. */
  #cooldown: NodeJS.Timeout | undefined
  /** When the cooldowns of all past notifications would be over. Monotonic time. */
  #paidOffMs = -Infinity

  /** Subscribes to changes. `name` limits the subscription to one node or zone. Returns an unsubscribe function. */
  add(observer: () => void, name?: string): () => void {
    this.#observers.set(observer, name)
    return () => this.#observers.delete(observer)
  }

  /** Schedules an asynchronous notification for the given node and zone keys, or for all keys. */
  changed(names?: readonly string[]): void {
    if (!names) this.#changed = 'all'
    else if (this.#changed === 'nothing') this.#changed = new Set(names)
    else if (this.#changed !== 'all') for (const name of names) this.#changed.add(name)
    if (!this.#cooldown) this.#scheduled ??= setImmediate(() => this.#notify())
  }

  /** Notifies all observers synchronously. */
  notify(): void {
    this.#changed = 'all'
    this.#notify()
  }

  #notify(): void {
    clearTimeout(this.#cooldown)
    clearImmediate(this.#scheduled)
    this.#scheduled = undefined
    const changed = this.#changed
    this.#changed = 'nothing'
    // Start a provisional cooldown first, because an observer may itself report a change.
    this.#startCooldown(MIN_COOLDOWN_MS)
    const beganMs = performance.now()
    for (const [observer, name] of [...this.#observers]) {
      if (name === undefined || changed === 'all' || (changed !== 'nothing' && changed.has(name))) observer()
    }
    const endedMs = performance.now()
    const owedMs = Math.max(0, this.#paidOffMs - beganMs) + COOLDOWN_FACTOR * (endedMs - beganMs)
    const cooldownMs = Math.min(owedMs - BURST_MS, MAX_COOLDOWN_MS)
    this.#paidOffMs = endedMs + BURST_MS + cooldownMs
    if (cooldownMs > MIN_COOLDOWN_MS) this.#startCooldown(cooldownMs)
  }

  #startCooldown(ms: number): void {
    clearTimeout(this.#cooldown)
    this.#cooldown = setTimeout(() => {
      this.#cooldown = undefined
      if (this.#changed !== 'nothing') this.#notify()
    }, ms)
  }
}

/** Observer key of a zone. It cannot collide with a node name, which has no slash. */
export function zoneKey(zone: string): string {
  return `zone/${zone}`
}
