// Explains why no node accepts the pod of the hub or the operator. The scheduler's message is shown, but never parsed.
import { type Advice, fillCommand } from '#crds/problems/advice.ts'
import type { SystemPod, SystemState } from '../snapshot.ts'

export const EDGE_LABEL = 'node-role.kubernetes.io/edge'

export type Step = Pick<Advice, 'next' | 'command'>

export const isUnschedulable = ({ status }: SystemPod): boolean =>
  status?.conditions?.some((each) => each.type === 'PodScheduled' && each.status === 'False') ?? false

/** Whether the required node affinity is the chart's default, which tests only the edge label. */
export function hasDefaultAffinity(spec: SystemPod['spec'], operator: 'Exists' | 'DoesNotExist'): boolean {
  const required = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
  const [only, ...others] = required?.nodeSelectorTerms.flatMap((term) => term.matchExpressions ?? []) ?? []
  return others.length === 0 && only?.key === EDGE_LABEL && only.operator === operator
}

/** Returns undefined unless the pod avoids edge nodes, and all nodes are known to be edge nodes. */
export function adviseCloudNode(
  pod: SystemPod,
  { hasCloudNode, pinnedVolume }: SystemState,
): Step | undefined {
  if (hasCloudNode !== false || !isUnschedulable(pod) || !hasDefaultAffinity(pod.spec, 'DoesNotExist'))
    return undefined
  // The hub can run only on the node of its volume.
  const unlabel = fillCommand(`kubectl label node {node} ${EDGE_LABEL}-`, { node: pinnedVolume?.node })
  return {
    next:
      `Every node has the label ${EDGE_LABEL}, but by default the operator and the hub run only on nodes without it. ` +
      `With several nodes, run \`${unlabel}\`. On a cluster of one node, upgrade the release with ` +
      // A StatefulSet does not update a pod that has never been Ready.
      '`--reuse-values --values charts/tributary/values-one-node.yaml` instead, and then delete the pod tributary-hub-0.',
    command: 'kubectl get nodes',
  }
}

export const adviseScheduling = (component: 'hub' | 'operator'): string =>
  `No node accepts the ${component}'s pod. Remove the obstacle that the message names, on the nodes or in the chart's ${component} values.`
