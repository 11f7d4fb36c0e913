// The objects that record.ts has stored, by kind and state. A state is `new`, `stale` or the reason of Ready.
import type { Condition } from '#crds/common/kubernetes.ts'

export interface Recorded {
  apiVersion: string
  kind: string
  metadata: { name: string; generation: number }
  status: { observedGeneration: number; conditions?: Condition[] }
}

export const STATUSES_FILE = new URL('testdata/statuses.json', import.meta.url)
