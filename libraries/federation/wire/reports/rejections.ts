// The sentence about a node's rejected updates that statuses, events and listings share.
import type { NodeRejections } from '../generated/tributary.ts'

export function describeRejections({
  count,
  round,
  message,
}: Omit<NodeRejections, 'node' | 'reason'>): string {
  const summary = count === 1 ? '1 update was rejected,' : `${count} updates were rejected, the last`
  return `${summary} in round ${round}: ${message}`
}
