// Classifies a custom resource as Flux and Helm do, by the rules of sigs.k8s.io/cli-utils/pkg/kstatus.
import type { Condition } from '#crds/common/kubernetes.ts'

export type Kstatus = 'Terminating' | 'InProgress' | 'Failed' | 'Current'

export interface KstatusInput {
  generation: number
  deleting: boolean
  status: { observedGeneration?: number | undefined; conditions?: Condition[] | undefined } | undefined
}

export function computeKstatus({ generation, deleting, status }: KstatusInput): Kstatus {
  if (deleting) return 'Terminating'
  const { observedGeneration = generation, conditions = [] } = status ?? {}
  if (observedGeneration !== generation) return 'InProgress'
  const standard = conditions.find(
    (condition) => ['Reconciling', 'Stalled'].includes(condition.type) && condition.status === 'True',
  )
  if (standard) return standard.type === 'Stalled' ? 'Failed' : 'InProgress'
  const ready = conditions.find(({ type }) => type === 'Ready')
  return ready && ready.status !== 'True' ? 'InProgress' : 'Current'
}
