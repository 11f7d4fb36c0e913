// Ranks and rates the problem nodes of a campaign. The status also lists offline nodes that the round did not select.
import { findCondition } from '#crds/common/find-condition.ts'
import { isExclusionReason, isShortageReason } from '#crds/problems/campaign/causes.ts'
import { MAX_LISTED, WEAK_REASONS } from '#crds/problems/nodes/groups.ts'
import { listNodeReasons, PARTICIPANT_ADVICE } from '#crds/problems/nodes/reasons.ts'
import { DESCRIBE_POD } from '#crds/problems/nodes/row.ts'
import type { Severity } from '../finding.ts'
import type { Campaign } from '../snapshot.ts'
import { getLastProgress } from './campaign-progress.ts'
import { listNodeProblems, type NodeProblem } from './node-groups.ts'
import { getReportedQuorum } from '#crds/federated-round/quorum.ts'

/** Pods normally start and connect within this time. */
const POD_START_MS = 120_000
const UNSELECTED_REASONS = listNodeReasons('Unselected')

export const isSelected = ({ reason }: NodeProblem): boolean =>
  !UNSELECTED_REASONS.includes(reason) && !isExclusionReason(reason)
const countNodes = (problems: readonly NodeProblem[]): number =>
  problems.reduce((sum, { nodes }) => sum + nodes[0].nodes.length, 0)

/** The most likely cause comes first. */
export function listParticipantProblems(campaign: Campaign): NodeProblem[] {
  const problems = listByLikelihood(campaign)
  const updates = getUpdatesBelowQuorum(campaign)
  const selected = problems.filter(isSelected)
  const [first] = selected
  if (!updates || !first) return problems
  // Only this many of the other nodes can have been in the round.
  const unexplained = updates.wanted - updates.received - countNodes(selected)
  const weight = WEAK_REASONS.includes(first.reason) ? 0 : countNodes([first])
  return weight >= unexplained ? [first, ...problems.filter((each) => each !== first)] : problems
}

/** However many nodes are left out on purpose, they explain nothing unless too few are left. */
function listByLikelihood(campaign: Campaign): NodeProblem[] {
  const { participants, excluded } = campaign.status ?? {}
  const problems = listNodeProblems(participants, PARTICIPANT_ADVICE, DESCRIBE_POD, excluded)
  const areTooMany = isShortageReason(findCondition(campaign, 'ParticipantsAvailable')?.reason ?? '')
  const rank = ({ reason }: NodeProblem): number => Number(isExclusionReason(reason) !== areTooMany)
  return problems.toSorted((a, b) => rank(a) - rank(b))
}

/** Raises the severity if the round cannot reach its quorum without the nodes that have problems. */
export function rateParticipantProblems(campaign: Campaign, now: number): NodeProblem[] {
  const problems = listParticipantProblems(campaign)
  const updates = getUpdatesBelowQuorum(campaign)
  if (!updates) return problems
  const { attempt = 1, participants = [] } = campaign.status ?? {}
  const blocksQuorum = (some: NodeProblem[]): boolean =>
    updates.wanted - countNodes(some) < getReportedQuorum(campaign)
  const selected = problems.filter(isSelected)
  const failing = selected.filter(({ advice }) => advice.severity === 'Warning')
  // A full list may stand for any number of nodes.
  const isCutOff = participants.length >= MAX_LISTED && selected.length === problems.length
  const isRetrying = attempt > 1 || findCondition(campaign, 'Progressing')?.reason === 'RetryingRound'
  const isOverdue = now - Date.parse(getLastProgress(campaign) ?? '') > POD_START_MS
  const isFailing = blocksQuorum(failing) || (isCutOff && isRetrying)
  const isWaiting = isOverdue && (blocksQuorum(selected) || (isCutOff && updates.received === 0))
  const rate = (problem: NodeProblem): Severity => {
    if (failing.includes(problem)) return isFailing ? 'Critical' : 'Warning'
    return isWaiting && isSelected(problem) ? 'Warning' : problem.advice.severity
  }
  return problems.map((problem) => ({ ...problem, advice: { ...problem.advice, severity: rate(problem) } }))
}

function getUpdatesBelowQuorum({ spec, status }: Campaign): { wanted: number; received: number } | undefined {
  const { wanted = 0, received = 0 } = status?.updates ?? {}
  return wanted > 0 && received < getReportedQuorum({ spec, status }) ? { wanted, received } : undefined
}
