// Implements `completion.offlineSeconds`: a round that has its quorum stops waiting for a node that has been
// disconnected for that long. This applies to every phase, from the survey to the evaluation.
import type { ReviewedIdentity } from '../server/identity.ts'
import { isParticipant } from './authorization.ts'
import type { Campaign } from './campaign.ts'
import type { Round } from './round.ts'

/** The time from which a disconnected node counts as offline. Infinity for other nodes, or without `offlineSeconds`. */
export function getOfflineMs(campaign: Campaign, round: Round, node: string): number {
  const { offlineSeconds } = campaign.plan
  if (offlineSeconds === undefined) return Infinity
  // Count from this process's start at the earliest, because the node could not connect before that.
  return Math.max(getContactMs(campaign, round, node), campaign.startedMs) + offlineSeconds * 1000
}

/** When the node last contacted the hub or its zone, or joined the plan. Infinity while it counts as connected. */
export function getContactMs(campaign: Campaign, round: Round, node: string): number {
  const { stream, contactMs, expectedMs } = campaign.presence.get(node)
  if (stream !== undefined || campaign.isStarting(node)) return Infinity
  return Math.max(contactMs, expectedMs, getZoneContactMs(campaign, round, node))
}

/** A download proves that the pod is alive, even if it fills a slow link so that the pod's gRPC stream times out. */
export function recordDownload(campaign: Campaign, identity: ReviewedIdentity, nowMs: number): void {
  if (isParticipant(identity, campaign)) campaign.presence.recordContact(identity.nodeName ?? '', nowMs)
}

function getZoneContactMs({ presence }: Campaign, round: Round, node: string): number {
  const { controllers } = presence
  const zone = presence.getZone(node)?.name
  if (zone === undefined || controllers.isOutdated(zone)) return 0
  if (!controllers.isConnected(zone)) return controllers.getContactMs(zone)
  // The node's update is already at its edge controller, so it does not matter if the node disconnects now.
  const state = presence.getReportedState(node)
  if (round.isCollecting() && state?.round === round.number && state.updateAccepted) return Infinity
  return controllers.getReport(zone)?.contactsMs.get(node) ?? Infinity
}

/** Maps each disconnected node to the time from which it counts as offline. */
export function getOfflineTimes(
  campaign: Campaign,
  round: Round,
  nodes: readonly string[],
): Map<string, number> {
  if (campaign.plan.offlineSeconds === undefined || !round.isCollecting()) return new Map()
  const times = nodes.map((node) => [node, getOfflineMs(campaign, round, node)] as const)
  return new Map(times.filter(([, offlineMs]) => offlineMs < Infinity))
}

/** The first time after `sinceMs` at which a participant begins to count as offline, or Infinity. */
export function findNextOfflineMs(campaign: Campaign, round: Round, sinceMs: number): number {
  const times = getOfflineTimes(campaign, round, round.attempt.participants).values()
  return [...times].filter((ms) => ms > sinceMs).reduce((a, b) => Math.min(a, b), Infinity)
}
