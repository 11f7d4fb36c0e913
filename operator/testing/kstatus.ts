// The rules of sigs.k8s.io/cli-utils/pkg/kstatus, by which Flux, Helm and cli-utils classify a custom resource.
import type { Condition } from '#crds/kubernetes.ts'

export type Verdict = 'Terminating' | 'InProgress' | 'Failed' | 'Current'

export interface Judged {
  generation: number
  deleting: boolean
  status: { observedGeneration?: number | undefined; conditions?: Condition[] | undefined } | undefined
}

export function kstatusOf({ generation, deleting, status }: Judged): Verdict {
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
