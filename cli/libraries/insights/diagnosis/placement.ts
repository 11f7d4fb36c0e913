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

/** Returns advice if the pod cannot be scheduled because it avoids edge nodes and every node is an edge node. */
export function adviseCloudNode(
  pod: SystemPod,
  { hasCloudNode, pinnedVolume }: SystemState,
): Step | undefined {
  if (hasCloudNode !== false || !isUnschedulable(pod) || !hasDefaultAffinity(pod.spec, 'DoesNotExist'))
    return undefined
  // If the hub's volume is tied to a node, that is the node to unlabel.
  const unlabel = fillCommand(`kubectl label node {node} ${EDGE_LABEL}-`, { node: pinnedVolume?.node })
  return {
    next:
      `Every node has the label ${EDGE_LABEL}, but by default the operator and the hub run only on nodes without it. ` +
      `With several nodes, run \`${unlabel}\`. On a cluster of one node, upgrade the release with ` +
      // The user must delete the pod, because a StatefulSet does not update one that has never been Ready.
      '`--reuse-values --values charts/tributary/values-one-node.yaml` instead, and then delete the pod tributary-hub-0.',
    command: 'kubectl get nodes',
  }
}

export const adviseScheduling = (component: 'hub' | 'operator'): string =>
  `No node accepts the ${component}'s pod. Remove the obstacle that the message names, on the nodes or in the chart's ${component} values.` +
  (component === 'hub'
    ? ' For an unbound claim, see docs/guides/install.md#if-the-cluster-has-no-storage-class.'
    : '')
