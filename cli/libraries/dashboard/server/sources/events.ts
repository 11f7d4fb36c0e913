// Turns Kubernetes Events into the rows of a page.
import { type AnyEvent, getEventTime } from '#operator/kube/core-events.ts'
import type { EventRow } from '../../api.ts'

export function listEventRows(events: readonly AnyEvent[], uid: string): EventRow[] {
  return events.filter((event) => (event.regarding ?? event.involvedObject)?.uid === uid).map(toEventRow)
}

function toEventRow(event: AnyEvent): EventRow {
  const { type = 'Normal', reason = '', series } = event
  return {
    type,
    reason,
    message: event.note ?? event.message ?? '',
    time: getEventTime(event),
    count: series?.count ?? event.count ?? 1,
  }
}
