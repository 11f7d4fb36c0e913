// Decides whether the problems of a campaign's nodes explain a problem of the campaign.
import type { FederatedRoundStatus } from '../../federated-round/status.ts'
import type { ProblemDetails } from '../details.ts'
import { listNodeReasons } from '../nodes/reasons.ts'

interface Reported {
  reason: string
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

/** Whether problems of individual nodes explain the campaign's problem. False if too few nodes match the campaign. */
export function isCausedByNodes(problem: Reported): boolean {
  // Do not blame nodes that are excluded on purpose. For example, a node may be switched off outside training windows.
  if (isShortageReason(problem.reason)) return false
  const { matchingNodes, requiredUpdates = 0 } = problem.details ?? {}
  if (matchingNodes !== undefined) return matchingNodes >= requiredUpdates
  return TOO_FEW_UPDATES.includes(problem.reason) && !hasQuorum(problem)
}

/** Whether the attempt received enough updates. If it failed anyway, the strategy could not merge that many updates. */
export function hasQuorum(problem: Reported): boolean {
  const { receivedUpdates = 0, requiredUpdates = Infinity } = problem.details ?? {}
  return receivedUpdates >= requiredUpdates
}
