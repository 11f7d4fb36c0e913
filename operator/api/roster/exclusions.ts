// Reads from a campaign's status why nodes are not asked. Only the reconciler has the hub's facts that decide it.
import type { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import { listNodeReasons } from '#crds/problems/nodes/reasons.ts'
import type { NodeFacts } from '#federation/wire/node-roster.ts'

export interface Exclusions {
  readonly find: (node: string) => NodeFacts['exclusion']
  /** Counts the nodes that the status does not name. */
  readonly notes: readonly string[]
}

export function readExclusions({ participants = [], excluded = {} }: FederatedRoundStatus): Exclusions {
  const reasons = listNodeReasons('Excluded')
  const listed = participants.filter(({ reason }) => reasons.includes(reason))
  const byNode = new Map(listed.map(({ node, reason, message }) => [node, { reason, message }]))
  // The window concerns every node that has no other reason.
  const window = [...byNode.values()].find(({ reason }) => reason === 'OutsideWindow')
  const unnamed = Object.entries(excluded)
    .map(([reason, count]) => ({
      reason,
      count: count - listed.filter((each) => each.reason === reason).length,
    }))
    .filter(({ reason, count }) => count > 0 && reason !== window?.reason)
    .map(({ reason, count }) => `${count} ${reason}`)
  return {
    find: (node) => byNode.get(node) ?? window,
    notes: unnamed.length > 0 ? [`more nodes are not asked than this list marks: ${unnamed.join(', ')}`] : [],
  }
}
