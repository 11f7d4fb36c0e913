// Groups the problem nodes of a status by reason.
import type { ParticipantDetails } from '../details.ts'
import { listNodeReasons } from './reasons.ts'

export const WEAK_REASONS = listNodeReasons('Weak')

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
