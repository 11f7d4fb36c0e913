// Computes the Node status that Kubernetes would report for each virtual device at a given time.
import { timestamp } from '#operator/conditions.ts'
import type { Node } from '#operator/kube/resources.ts'
import { NEVER, type Absences } from './devices.ts'

/** Kubernetes marks a node as unreachable after this long without a heartbeat. */
const SILENCE_MS = 40_000

export function nodesNow(
  nodes: readonly Node[],
  absences: ReadonlyMap<string, Absences>,
  nowMs: number,
): Node[] {
  return nodes.map((node) => {
    const { from } = absences.get(node.metadata.name)?.(nowMs) ?? NEVER
    const isSilent = from + SILENCE_MS <= nowMs
    const since = isSilent ? { lastTransitionTime: timestamp(from + SILENCE_MS) } : {}
    const ready = { type: 'Ready', status: isSilent ? ('Unknown' as const) : ('True' as const), ...since }
    return { ...node, status: { conditions: [ready] } }
  })
}
