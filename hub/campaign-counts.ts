// Counts over all campaigns, for the hub's memory budget and metrics.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { getPhase } from '#federation/coordinator/campaign/decide.ts'
import { getRoundFacts } from '#federation/coordinator/campaign/round-facts.ts'

/** Each participant of a round has two connections: a gRPC stream and an HTTP transfer. */
export function countConnections(campaigns: readonly Campaign[]): number {
  return 2 * campaigns.reduce((sum, { plan }) => sum + (plan.round?.participants.length ?? 0), 0)
}

export function countPhases(campaigns: readonly Campaign[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const campaign of campaigns) {
    const round = campaign.current
    if (!round) continue
    const phase = getPhase(getRoundFacts(campaign, round))
    counts.set(phase, (counts.get(phase) ?? 0) + 1)
  }
  return counts
}
