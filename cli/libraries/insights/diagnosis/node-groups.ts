// Groups the problem nodes of a status by reason.
import { type Advice, findRow, warning } from '#crds/problems/advice.ts'
import { listNodeReasons, atSite } from '#crds/problems/nodes/reasons.ts'
import type { ParticipantDetails } from '#crds/problems/details.ts'
import type { NodeGroup } from '../finding.ts'
import { countOf, type Problem } from './symptom.ts'

/** The length at which the operator cuts off the lists. */
export const MAX_LISTED = 50
export const WEAK_REASONS = listNodeReasons('Weak')

export interface NodeProblem extends Problem {
  nodes: [NodeGroup]
}

type NodeIssues = readonly {
  node: string
  reason: string
  message: string
  details?: ParticipantDetails | undefined
}[]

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

/** @param totals the number of nodes by reason in the whole fleet, where the status has it */
export function listNodeProblems(
  issues: NodeIssues | undefined = [],
  table: Readonly<Record<string, Advice>>,
  fallbackCommand: string,
  totals: Readonly<Partial<Record<string, number>>> = {},
): NodeProblem[] {
  return groupNodes(issues).map((group) => {
    const { reason, nodes } = group
    const general =
      findRow(table, reason) ?? warning('The pod reports a problem.', 'Follow the message.', fallbackCommand)
    const advice = issues.find(({ node }) => node === nodes[0])?.details?.isSite ? atSite(general) : general
    const total = Object.hasOwn(totals, reason) ? totals[reason] : undefined
    const isCutOff = total === undefined && issues.length >= MAX_LISTED
    const count = `${isCutOff ? 'at least ' : ''}${countOf(total ?? nodes.length, 'node')}`
    const cause = `On ${count}, ${advice.cause.charAt(0).toLowerCase()}${advice.cause.slice(1)}`
    return { reason, advice: { ...advice, cause }, nodes: [group] }
  })
}
