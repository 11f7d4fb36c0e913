// A cluster serves the same Events in two groups, and the role `view` may cover only the core one.
import type { Event } from './resources.ts'
import { resourceType } from './types.ts'

/** An Event of either group. */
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

/** When the event last occurred. */
export function getEventTime({ series, lastTimestamp, eventTime, metadata }: AnyEvent): string {
  return [series?.lastObservedTime, lastTimestamp, eventTime, metadata.creationTimestamp].find(Boolean) ?? ''
}
