// Computes the Node status that Kubernetes would report for each virtual device at a given time.
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import type { Node } from '#operator/kube/resources.ts'
import { NO_OUTAGE, type OutageSchedule } from '../fleet/speeds-and-outages.ts'

/** Kubernetes marks a node as unreachable after this long without a heartbeat. */
const NODE_GRACE_PERIOD_MS = 40_000

export function getNodesAt(
  nodes: readonly Node[],
  absences: ReadonlyMap<string, OutageSchedule>,
  nowMs: number,
): Node[] {
  return nodes.map((node) => {
    const { from } = absences.get(node.metadata.name)?.(nowMs) ?? NO_OUTAGE
    const sinceMs = from + NODE_GRACE_PERIOD_MS
    const lost = sinceMs <= nowMs && {
      status: 'Unknown' as const,
      lastTransitionTime: formatTimestamp(sinceMs),
    }
    const ready = { type: 'Ready', status: 'True' as const, ...lost }
    return { ...node, status: { conditions: [ready] } }
  })
}
