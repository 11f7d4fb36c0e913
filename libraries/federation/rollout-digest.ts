// Hashes spec.rollout. The operator uses the digest to tell whether the hub's state reflects the current spec.
import { hash } from 'node:crypto'

export function hashRollout(json: string): string {
  return hash('sha256', json).slice(0, 16)
}
