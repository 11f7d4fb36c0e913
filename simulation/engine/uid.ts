// Derives UIDs from the seed and name. UIDs must be reproducible because participant sampling uses them.
import { createHash } from 'node:crypto'
import type { KubeObject, ObjectRef, ResourceType } from '#operator/kube/types.ts'

export function deriveUid(
  seed: number,
  { plural }: ResourceType<KubeObject>,
  { namespace, name }: ObjectRef,
): string {
  const hex = createHash('sha256')
    .update(JSON.stringify([seed, plural, namespace, name]))
    .digest('hex')
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20, 32)].join(
    '-',
  )
}
