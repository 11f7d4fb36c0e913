// Groups the problem nodes of a status by reason.
import { findRow } from '../advice.ts'
import type { ParticipantDetails } from '../details.ts'
import { listNodeReasons, PARTICIPANT_ADVICE } from './reasons.ts'
import { DESCRIBE_POD, needsPod, type NodeAdvice } from './row.ts'

/** The maximum number of entries in a status's list of nodes. */
export const MAX_LISTED = 50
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

const POD_STUCK: NodeAdvice = {
  ...needsPod(
    'The training pod cannot run.',
    "Read the pod's events. If it lacks memory or CPU, edit spec.template.resources.",
    DESCRIBE_POD,
  ),
  brief: ({ cause }) => `pod on {node}: ${cause}`,
}

const isStuck = ({ reason, details }: NodeIssues[number]): boolean =>
  reason === 'PodPending' && !!details?.cause

/** Returns undefined if the table lacks the reason. Kubernetes or a newer release may report such a reason. */
export const findNodeAdvice = (
  table: Readonly<Record<string, NodeAdvice>>,
  issue: NodeIssues[number] | undefined,
): NodeAdvice | undefined => issue && (isStuck(issue) ? POD_STUCK : findRow(table, issue.reason))

/**
 * A sort key that puts the likeliest cause of a campaign's problem first: 0 for a failure, 1 for a node that is
 * unavailable (for example offline), and 2 for a state that healthy nodes can also have, such as Late.
 */
export function rankCause(issue: NodeIssues[number]): number {
  if (findNodeAdvice(PARTICIPANT_ADVICE, issue)?.severity !== 'Info') return 0
  return WEAK_REASONS.includes(issue.reason) ? 2 : 1
}

/** Keeps pods that are just starting from being reported together with stuck pods. Both have the reason PodPending. */
export function withoutStartingPods(issues: NodeIssues): NodeIssues {
  return issues.some(isStuck)
    ? issues.filter((each) => each.reason !== 'PodPending' || isStuck(each))
    : issues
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
