// Persisted state of a sensor's MQTT session: its identity, its subscriptions and when it was last online.
import type { SensorState } from '../../store/state.ts'
import { matchesFilter } from '../../topic.ts'

export interface SessionIdentity {
  readonly address: string
  readonly clientId: string
}

interface SavedSession extends SessionIdentity {
  readonly filters: readonly string[]
}

export class MqttSession {
  readonly #state: SensorState
  readonly #name: SessionIdentity
  readonly #filter: string
  /** Filters that only the previous process subscribed to. */
  readonly #oldFilters: readonly string[] = []
  /** The client id of the previous process, if that process used a different id on the same broker. */
  readonly oldClientId: string | undefined
  #onlineMs: number
  /** Address of the broker that last granted a persistent session with QoS 1. */
  #persistentAt: unknown

  constructor(state: SensorState, name: SessionIdentity, filter: string) {
    this.#state = state
    this.#name = name
    this.#filter = filter
    const restored = new Map(state.restore('mqtt/'))
    const saved = restored.get('mqtt/session') as SavedSession | undefined
    // Compare only the client id: a changed address may still refer to the same broker.
    if (saved?.clientId === name.clientId) this.#oldFilters = saved.filters.filter((old) => old !== filter)
    else if (saved?.address === name.address) this.oldClientId = saved.clientId
    this.#onlineMs = (restored.get('mqtt/online') as number | undefined) ?? 0
    this.#persistentAt = restored.get('mqtt/persistent')
    this.#saveFilters([...this.#oldFilters, filter])
  }

  get oldFilters(): readonly string[] {
    return this.#oldFilters
  }

  /** The last time the broker was known to have no queued messages for this session. */
  get onlineMs(): number {
    return this.#onlineMs
  }

  set onlineMs(timeMs: number) {
    this.#onlineMs = timeMs
    this.#state.set('mqtt/online', () => timeMs)
  }

  /** Whether this broker has ever granted a persistent session with QoS 1. */
  get wasPersistent(): boolean {
    return this.#persistentAt === this.#name.address
  }

  markPersistent(): void {
    const { address } = this.#name
    this.#persistentAt = address
    this.#state.set('mqtt/persistent', () => address)
  }

  /** Call once the old subscriptions are removed and their queued messages are drained. */
  clearOldFilters(): void {
    if (this.#oldFilters.length > 0) this.#saveFilters([this.#filter])
  }

  matchesOnlyOldFilter(topic: string): boolean {
    return this.#oldFilters.some((old) => matchesFilter(old, topic)) && !matchesFilter(this.#filter, topic)
  }

  #saveFilters(filters: readonly string[]): void {
    this.#state.set('mqtt/session', (): SavedSession => ({ ...this.#name, filters }))
  }
}
