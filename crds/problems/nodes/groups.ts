// Groups the problem nodes of a status by reason.
import { findRow } from '../advice.ts'
import type { ParticipantDetails } from '../details.ts'
import { listNodeReasons, PARTICIPANT_ADVICE } from './reasons.ts'

/** The length at which the operator cuts off the lists. */
export const MAX_LISTED = 50
export const WEAK_REASONS = listNodeReasons('Weak')

/** A participant's failure explains more than its absence, and that more than a reason that healthy nodes have too. */
export function rankCause(reason: string): number {
  if (WEAK_REASONS.includes(reason)) return 2
  return findRow(PARTICIPANT_ADVICE, reason)?.severity === 'Info' ? 1 : 0
}

export type NodeIssues = readonly {
  node: string
  reason: string
  message: string
  details?: ParticipantDetails | undefined
}[]

/** Nodes with the same problem. Statuses name at most 50 nodes, so a larger fleet may have more. */
export interface NodeGroup {
  reason: string
  nodes: string[]
  /** The report of the first node. */
  message: string
}

/** The most likely cause comes first. */
export function groupNodes(issues: NodeIssues = []): NodeGroup[] {
  const isWeak = ({ reason }: NodeGroup): number => Number(WEAK_REASONS.includes(reason))
  return [...Map.groupBy(issues, ({ reason }) => reason)]
    .map(([reason, members]) => ({
      reason,
      nodes: [...new Set(members.map(({ node }) => node))],
      message: members[0]?.message ?? '',
    }))
    .sort((a, b) => isWeak(a) - isWeak(b) || b.nodes.length - a.nodes.length)
}
