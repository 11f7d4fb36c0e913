// Identifies a spec.rollout, so that the operator knows whether the hub's state reflects the current one.
import { hash } from 'node:crypto'

export function hashRollout(json: string): string {
  return hash('sha256', json).slice(0, 16)
}
