// Predicts whether the scheduler would place one of our pods on a node. Pure.
import type { Taint, Toleration } from '../kube/resources.ts'
import type { NodeView } from '../runtime/types.ts'

/** Node label set by the kubelet. */
const OPERATING_SYSTEM = 'kubernetes.io/os'

/** Returns why the pod cannot be scheduled on the node, or undefined if it can. Does not check node readiness. */
export function explainUnschedulable(
  { labels, unschedulable, taints }: NodeView,
  tolerations: readonly Toleration[],
): string | undefined {
  const { [OPERATING_SYSTEM]: system = 'linux' } = labels
  if (system !== 'linux') return `the node runs ${system}, and training pods need linux`
  if (unschedulable) return 'the node is cordoned'
  const taint = taints.find((each) => !tolerates(tolerations, each))
  return (
    taint && `the node has the taint ${formatTaint(taint)}, which spec.template.tolerations does not tolerate`
  )
}

/** Uses kubectl's key=value:effect notation. */
function formatTaint({ key, value = '', effect }: Taint): string {
  return `${key}${value === '' ? '' : `=${value}`}:${effect}`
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
