// Predicts whether the scheduler would place one of our pods on a node. Pure.
import type { Obstacle } from '#crds/problems/nodes/observed.ts'
import type { Taint, Toleration } from '../kube/resources.ts'
import type { NodeView } from '../runtime/types.ts'

/** Node label set by the kubelet. */
const OPERATING_SYSTEM = 'kubernetes.io/os'

/** Returns why the pod cannot be scheduled on the node, or undefined if it can. Does not check node readiness. */
export function findObstacle(
  { labels, unschedulable, taints }: NodeView,
  tolerations: readonly Toleration[],
): Obstacle | undefined {
  const { [OPERATING_SYSTEM]: system = 'linux' } = labels
  if (system !== 'linux') return { system }
  if (unschedulable) return { isCordoned: true }
  const taint = taints.find((each) => !tolerates(tolerations, each))
  return taint && { taint }
}

export function tolerates(tolerations: readonly Toleration[], taint: Taint): boolean {
  return tolerations.some((toleration) => matchesTaint(toleration, taint))
}

function matchesTaint(
  { key = '', operator = 'Equal', value = '', effect }: Toleration,
  taint: Taint,
): boolean {
  if (key !== '' && key !== taint.key) return false
  if (effect !== undefined && effect !== taint.effect) return false
  return operator === 'Exists' || value === (taint.value ?? '')
}
