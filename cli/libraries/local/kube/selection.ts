import type { Selection } from '#operator/kube/api.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { unsupported } from './errors.ts'

export type Filter = (object: KubeObject) => boolean

/** Supports only the selectors that the operator uses: `key=value` and `key`. All requirements must match. */
export function createFilter({ namespace, labelSelector, fieldSelector }: Selection): Filter {
  if (fieldSelector) throw unsupported(`field selector "${fieldSelector}"`)
  const requirements = (labelSelector ?? '').split(',').filter(Boolean).map(parseRequirement)
  return ({ metadata }) =>
    (!namespace || metadata.namespace === namespace) &&
    requirements.every((isMet) => isMet(metadata.labels ?? {}))
}

function parseRequirement(text: string): (labels: Record<string, string>) => boolean {
  const [, key = '', value] = /^([\w./-]+)(?:=([\w.-]*))?$/.exec(text) ?? []
  if (key === '') throw unsupported(`label selector "${text}"`)
  return (labels) => (value === undefined ? key in labels : labels[key] === value)
}
