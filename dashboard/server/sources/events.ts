// Reads Kubernetes Events. A cluster serves the same ones in two groups, and the role `view` may cover only the core one.
import type { Event } from '#operator/kube/resources.ts'
import { resourceType } from '#operator/kube/types.ts'
import type { EventRow } from '../../api.ts'

export interface AnyEvent extends Event {
  involvedObject?: Event['regarding']
  message?: string | undefined
  lastTimestamp?: string | null | undefined
  count?: number | undefined
}

export const coreEvents = resourceType<AnyEvent>({
  apiVersion: 'v1',
  kind: 'Event',
  plural: 'events',
  namespaced: true,
})

export function listEventRows(events: readonly AnyEvent[], uid: string): EventRow[] {
  return events.filter((event) => (event.regarding ?? event.involvedObject)?.uid === uid).map(toEventRow)
}

function toEventRow(event: AnyEvent): EventRow {
  const { type = 'Normal', reason = '', series, metadata } = event
  const times = [series?.lastObservedTime, event.lastTimestamp, event.eventTime, metadata.creationTimestamp]
  return {
    type,
    reason,
    message: event.note ?? event.message ?? '',
    time: times.find(Boolean) ?? '',
    count: series?.count ?? event.count ?? 1,
  }
}
