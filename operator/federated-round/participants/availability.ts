// Determines why a node cannot train in the next round. Pure. On a poor link, Kubernetes may mark a node as not Ready
// for hours. Such a node can still train if its pod is connected to the hub.
import { classifyReadiness } from '#crds/problems/nodes/classify.ts'
import type { NodeProblem } from '#crds/problems/nodes/observed.ts'
import type { NodeView, PodView } from '#operator/runtime/types.ts'
import { memoize } from '#util/memoize.ts'
import { findObstacle } from '#operator/pods/taints.ts'
import type { Toleration } from '#operator/kube/resources.ts'
import type { Observation } from '../types.ts'

/** Returns a function that gives the reason why a node cannot train, or undefined if it can. */
export const getBlockerFinder = memoize(
  ({ hub, pods, campaign }: Observation): ((node: NodeView) => NodeProblem | undefined) => {
    const states = hub.kind === 'known' ? hub.state.participants : []
    const connected = new Set(states.filter((state) => state.connected).map((state) => state.node))
    const present = new Map(pods.filter(({ deleting }) => !deleting).map((pod) => [pod.node, pod]))
    return (node) => {
      const pod = present.get(node.name)
      if (pod && connected.has(node.name)) return undefined
      return classifyReadiness(node) ?? checkSchedulable(node, pod, campaign.spec.template.tolerations)
    }
  },
)

/** Taints block only new pods, so they are ignored if the node already has a pod. */
function checkSchedulable(
  node: NodeView,
  pod: PodView | undefined,
  tolerations: Toleration[],
): NodeProblem | undefined {
  if (pod?.isBound && pod.phase !== 'Failed') return undefined
  const obstacle = findObstacle(node, tolerations)
  if (obstacle) return { reason: 'NodeNotReady', ...obstacle }
  return !pod || pod.isBound || pod.reason === '' ? undefined : { reason: 'PodPending', pod }
}
