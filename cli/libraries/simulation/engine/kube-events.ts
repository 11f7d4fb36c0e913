// Collects a campaign's Kubernetes events, dropping duplicates.
import { API_VERSION } from '#crds/common/names.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import type { EventDraft } from '#operator/kube/events.ts'
import type { Event } from '#operator/kube/resources.ts'

export class EventList {
  readonly #uid: string
  readonly #now: () => number
  readonly #events = new Map<string, Event>()

  /** `uid` identifies the FederatedRound that the events refer to. */
  constructor(uid: string, now: () => number) {
    this.#uid = uid
    this.#now = now
  }

  add({ type, reason, note }: EventDraft): void {
    const name = `${reason} ${note}`
    if (this.#events.has(name)) return
    this.#events.set(name, {
      apiVersion: 'events.k8s.io/v1',
      kind: 'Event',
      metadata: { name },
      eventTime: formatTimestamp(this.#now()),
      type,
      reason,
      note,
      regarding: { apiVersion: API_VERSION, kind: 'FederatedRound', uid: this.#uid },
    })
  }

  /** Returns the events, oldest first. */
  all(): Event[] {
    return [...this.#events.values()]
  }
}
