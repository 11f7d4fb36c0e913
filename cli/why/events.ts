// Reads recent Warning events. They show what no condition does, such as a write that failed.
import { findRow } from '#crds/problems/advice.ts'
import { AGENT_ADVICE } from '#crds/problems/nodes/reasons.ts'
import { coreEvents, getEventTime } from '#operator/kube/core-events.ts'
import type { ClusterReader } from '../cluster/reader.ts'
import type { Explanation, Warning } from './explanation.ts'

const MAX_EVENTS = 3

/** A model's status lists its agents' current problems, so such an event is either covered by a finding or over. */
const isOfAgent = ({ object, reason }: Warning): boolean =>
  object.kind === 'EdgeModel' && findRow(AGENT_ADVICE, reason) !== undefined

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
      return items.map((event) => ({
        object: { kind, namespace, name },
        reason: event.reason ?? '',
        message: event.message ?? '',
        time: getEventTime(event),
      }))
    }),
  )
  const covered = new Set(
    findings.flatMap((each) => [each, ...each.nodes, ...each.affected].map(({ reason }) => reason)),
  )
  return lists
    .flat()
    .filter(({ reason }) => !covered.has(reason))
    .filter((warning) => !isOfAgent(warning))
    .sort((a, b) => Date.parse(b.time) - Date.parse(a.time))
    .slice(0, MAX_EVENTS)
}
