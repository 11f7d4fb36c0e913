// Reads recent Warning events. They show what no condition does, such as a write that failed.
import { type KubeObject, resourceType } from '#operator/kube/types.ts'
import type { ClusterReader } from '../cluster/reader.ts'
import type { Explanation, Warning } from './explanation.ts'

const MAX_EVENTS = 3

interface CoreEvent extends KubeObject {
  reason?: string
  message?: string
  eventTime?: string | null
  lastTimestamp?: string | null
  series?: { lastObservedTime?: string }
}

/** The role `view` covers events in the core group on every Kubernetes release. */
const coreEvents = resourceType<CoreEvent>({
  apiVersion: 'v1',
  kind: 'Event',
  plural: 'events',
  namespaced: true,
})

/** Newest first. Empty if the user may not read events. */
export async function readWarnings(
  reader: ClusterReader,
  { objects, findings }: Explanation,
): Promise<Warning[]> {
  const lists = await Promise.all(
    objects.map(async ({ kind, namespace, name, uid }) => {
      if (uid === undefined) return []
      const fieldSelector = `type=Warning,involvedObject.uid=${uid}`
      const { items } = await reader.listIfAvailable(coreEvents, { namespace, fieldSelector })
      return items.map(({ reason = '', message = '', series, eventTime, lastTimestamp, metadata }) => ({
        ...{ object: { kind, namespace, name }, reason, message },
        time: series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? '',
      }))
    }),
  )
  const covered = new Set(
    findings.flatMap((each) => [each, ...each.nodes, ...each.affected].map(({ reason }) => reason)),
  )
  return lists
    .flat()
    .filter(({ reason }) => !covered.has(reason))
    .sort((a, b) => Date.parse(b.time) - Date.parse(a.time))
    .slice(0, MAX_EVENTS)
}
