// What a campaign's status says about nodes that are not asked, and about its next start.
import type { FederatedRoundStatus } from '#crds/federated-round/status.ts'

type Status = Pick<FederatedRoundStatus, 'excluded' | 'nextStart'>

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
