// Which pods are a profile's collectors, and on which nodes they can run. Pure.
import { COMPONENTS, LABELS } from '#crds/common/names.ts'
import type { Pod } from '../kube/resources.ts'
import { tolerates } from '../pods/taints.ts'
import type { NodeView, ObjectIdentity } from '../runtime/types.ts'
import type { CollectorPodSettings } from './daemon-set.ts'

/** Checks the namespace too, because a pod of any namespace can have these labels. */
export const isCollectorOf =
  ({ namespace, uid }: Pick<ObjectIdentity, 'namespace' | 'uid'>) =>
  ({ metadata }: Pod): boolean =>
    metadata.labels?.[LABELS.deviceProfile] === uid &&
    metadata.labels[LABELS.component] === COMPONENTS.collector &&
    metadata.namespace === namespace

export function toleratesNode(
  { tolerations }: CollectorPodSettings['collector'],
  { taints }: NodeView,
): boolean {
  return taints.every((taint) => tolerates(tolerations, taint))
}
