// Turns the failing nodes in a status into problems. Nodes that fail for the same reason share one problem.
import { countOf } from '#util/text/count.ts'
import { type Advice, warning } from '#crds/problems/advice.ts'
import { atSite } from '#crds/problems/nodes/reasons.ts'
import {
  findNodeAdvice,
  groupNodes,
  MAX_LISTED,
  type NodeGroup,
  type NodeIssues,
  withoutStartingPods,
} from '#crds/problems/nodes/groups.ts'
import type { Problem } from './symptom.ts'

export interface NodeProblem extends Problem {
  nodes: [NodeGroup]
}

/** @param totals the number of nodes by reason in the whole fleet, where the status has it */
export function listNodeProblems(
  issues: NodeIssues | undefined = [],
  table: Readonly<Record<string, Advice>>,
  fallbackCommand: string,
  totals: Readonly<Partial<Record<string, number>>> = {},
): NodeProblem[] {
  return groupNodes(withoutStartingPods(issues)).map((group) => {
    const { reason, nodes } = group
    const first = issues.find(({ node }) => node === nodes[0])
    const general =
      findNodeAdvice(table, first) ??
      warning('The pod reports a problem.', 'Follow the message.', fallbackCommand)
    const advice = first?.details?.isSite ? atSite(general) : general
    const total = Object.hasOwn(totals, reason) ? totals[reason] : undefined
    const isCutOff = total === undefined && issues.length >= MAX_LISTED
    const count = `${isCutOff ? 'at least ' : ''}${countOf(total ?? nodes.length, 'node')}`
    const cause = `On ${count}, ${advice.cause.charAt(0).toLowerCase()}${advice.cause.slice(1)}`
    return { reason, advice: { ...advice, cause }, nodes: [group] }
  })
}
