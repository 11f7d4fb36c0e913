// What a campaign's status says about nodes that are not asked, and about its next start.
import type { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import { listNodeReasons } from '#crds/problems/nodes/reasons.ts'

type Status = Pick<FederatedRoundStatus, 'excluded' | 'nextStart'>

const EXCLUSIONS = listNodeReasons('Excluded')

/** Whether a node with this reason is left out on purpose. */
export const isExclusionReason = (reason: string): boolean => EXCLUSIONS.includes(reason)

/** Whether a condition with this reason says that too many nodes are left out. */
export const isShortageReason = (reason: string): boolean =>
  isExclusionReason(reason) || reason === 'DataAllowanceTooSmall'

/** Such as "not asked: 3 TooSlow, 1 LowCharge". */
export function describeExclusions({ excluded = {} }: Status): string | undefined {
  const counts = Object.entries(excluded).sort(([a, many], [b, more]) => more - many || a.localeCompare(b))
  if (counts.length === 0) return undefined
  return `not asked: ${counts.map(([reason, count]) => `${count} ${reason}`).join(', ')}`
}

export function describeParticipation(status: Status): string[] {
  const start = status.nextStart && `the next round starts at ${status.nextStart}`
  return [start, describeExclusions(status)].filter((part) => part !== undefined)
}
