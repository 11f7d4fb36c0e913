// Determines why a node cannot train in the next round. Pure. On a poor link, Kubernetes may mark a node as not Ready
// for hours. Such a node can still train if its pod is connected to the hub.
import type { NodeView, PodView } from '#operator/runtime/types.ts'
import { memoize } from '#lib/memoize.ts'
import { explainUnschedulable } from '#operator/pods/taints.ts'
import type { Toleration } from '#operator/kube/resources.ts'
import type { Observation } from '../types.ts'

export interface Cause {
  reason: string
  message: string
}

/** Returns a function that gives the reason why a node cannot train, or undefined if it can. */
export const getBlockerFinder = memoize(
  ({ hub, pods, campaign }: Observation): ((node: NodeView) => Cause | undefined) => {
    const states = hub.kind === 'known' ? hub.state.participants : []
    const connected = new Set(states.filter((state) => state.connected).map((state) => state.node))
    const present = new Map(pods.filter(({ deleting }) => !deleting).map((pod) => [pod.node, pod]))
    return (node) => {
      const pod = present.get(node.name)
      if (pod && connected.has(node.name)) return undefined
      return checkReady(node) ?? checkSchedulable(node, pod, campaign.spec.template.tolerations)
    }
  },
)

function checkReady({ ready, readySince }: NodeView): Cause | undefined {
  if (ready === 'True') return undefined
  return ready === 'Unknown'
    ? { reason: 'NodeUnreachable', message: `the node has been unreachable since ${readySince}` }
    : { reason: 'NodeNotReady', message: `the node has not been Ready since ${readySince}` }
}

/** Taints block only new pods, so they are ignored if the node already has a pod. */
function checkSchedulable(
  node: NodeView,
  pod: PodView | undefined,
  tolerations: Toleration[],
): Cause | undefined {
  if (pod?.isBound && pod.phase !== 'Failed') return undefined
  const rejection = explainUnschedulable(node, tolerations)
  if (rejection !== undefined) return { reason: 'NodeNotReady', message: rejection }
  if (!pod || pod.isBound || pod.reason === '') return undefined
  return { reason: 'PodPending', message: describePending(pod) }
}

export function describePending({ reason, message }: PodView): string {
  return [reason, message].filter((part) => part !== '').join(': ') || 'the training pod is starting'
}
