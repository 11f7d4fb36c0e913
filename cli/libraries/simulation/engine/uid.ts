// Derives UIDs from the seed and name. UIDs must be reproducible because participant sampling uses them.
import { hash } from 'node:crypto'
import type { KubeObject, ObjectRef, ResourceType } from '#operator/kube/types.ts'

export function deriveUid(
  seed: number,
  { plural }: ResourceType<KubeObject>,
  { namespace, name }: ObjectRef,
): string {
  const hex = hash('sha256', JSON.stringify([seed, plural, namespace, name]))
  return hex.slice(0, 32).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}
