// Decides whether the problems of a campaign's nodes explain a problem of the campaign.
import type { FederatedRoundStatus } from '../../federated-round/status.ts'
import type { ProblemDetails } from '../details.ts'
import { listNodeReasons } from '../nodes/reasons.ts'
import { parseCampaignDetails } from '../released-messages.ts'

interface Reported {
  reason: string
  message?: string | undefined
  details?: ProblemDetails | undefined
}

const EXCLUSIONS = listNodeReasons('Excluded')
export const TOO_FEW_UPDATES = ['RetryingRound', 'QuorumNotReached']
/** With these reasons, the rest of the status is not updated. */
export const IDLE_REASONS = ['Suspended', 'AwaitingPods', 'PodsGivenUp', 'NamespaceTerminating']

/** Whether a second or later attempt at the round is collecting updates. No condition shows that it is a retry. */
export function isRepeatingRound({
  attempt = 1,
  round,
  history,
  roundDeadline,
}: FederatedRoundStatus = {}): boolean {
  return attempt > 1 && history?.[0]?.round !== round && roundDeadline !== undefined
}

/** Whether a node with this reason is left out on purpose. */
export const isExclusionReason = (reason: string): boolean => EXCLUSIONS.includes(reason)

/** Whether a condition with this reason says that too many nodes are left out. */
export const isShortageReason = (reason: string): boolean =>
  isExclusionReason(reason) || reason === 'DataAllowanceTooSmall'

export const getDetails = ({ details, message = '' }: Reported): ProblemDetails =>
  details ?? parseCampaignDetails(message)

/** Whether the nodes' own problems explain this one. They do not if too few nodes match at all. */
export function isCausedByNodes(problem: Reported): boolean {
  // These reasons are already the cause. In particular, nodes may be switched off outside the windows.
  if (isShortageReason(problem.reason)) return false
  const { matchingNodes, requiredUpdates = 0 } = getDetails(problem)
  if (matchingNodes !== undefined) return matchingNodes >= requiredUpdates
  return TOO_FEW_UPDATES.includes(problem.reason) && !hasQuorum(problem)
}

/** An attempt with enough updates fails only if the strategy cannot merge that number. */
export function hasQuorum(problem: Reported): boolean {
  const { receivedUpdates = 0, requiredUpdates = Infinity } = getDetails(problem)
  return receivedUpdates >= requiredUpdates
}
