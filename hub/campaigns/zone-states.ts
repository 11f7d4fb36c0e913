// Builds the edge controller states reported to the operator, one short entry per zone.
import type { TierState } from '#federation/wire/generated/tributary.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { PlannedZone } from '#federation/coordinator/plan/zones.ts'
import { getZoneMap } from '#federation/coordinator/plan/zone-map.ts'
import { formatList } from '#util/text/shorten.ts'

const MAX_NAMED_NODES = 5

export function buildZoneStates(campaign: Campaign): TierState[] {
  return campaign.plan.tiers.map((zone) => buildZoneState(campaign, zone))
}

function buildZoneState(campaign: Campaign, zone: PlannedZone): TierState {
  const { plan, current, startedMs } = campaign
  const { controllers } = campaign.presence
  const { name, epoch } = zone
  const report = controllers.getReport(name)
  const members = getZoneMap(plan).members(name)
  const round = current?.number ?? 0
  const states = report?.round === round ? [...report.participants.values()] : []
  const received = states.filter(({ updateAccepted }) => updateAccepted)
  const outdated = controllers.getReleaseProblem(name)
  return {
    name,
    epoch,
    connected: controllers.isConnected(name),
    lastSeenUnixMs: controllers.lastSeenMs(zone, startedMs),
    round,
    received: received.length,
    wanted: current?.attempt.participants.filter((node) => members.has(node)).length ?? 0,
    delivered: [...(current?.sums.values() ?? [])].some(({ tier }) => tier === name),
    ...(outdated
      ? { problemReason: outdated.reason, problemMessage: outdated.message }
      : getZoneProblem(campaign, zone)),
  }
}

/** The problem reported by the controller, or Unreachable if its nodes cannot reach it. */
function getZoneProblem(
  campaign: Campaign,
  zone: PlannedZone,
): Pick<TierState, 'problemReason' | 'problemMessage'> {
  const { plan } = campaign
  const { controllers } = campaign.presence
  const { problemReason = '', problemMessage = '' } = controllers.getReport(zone.name) ?? {}
  const members = getZoneMap(plan).members(zone.name)
  // Ignore nodes that left the zone or campaign, because they will never report recovery.
  const isInZone = (node: string): boolean => members.has(node) && campaign.getPod(node) !== undefined
  const nodes = controllers.listFallbackNodes(zone.name).filter(isInZone)
  // Report Unreachable instead of QuorumNotReached, because unreachable nodes may be why the quorum was missed.
  const canOverride = problemReason === '' || problemReason === 'QuorumNotReached'
  if (!canOverride || nodes.length === 0) return { problemReason, problemMessage }
  const address = controllers.getEndpoint(zone)?.address ?? ''
  const message = `nodes that cannot reach ${address} fell back to the hub: ${formatList(nodes, MAX_NAMED_NODES)}`
  return { problemReason: 'Unreachable', problemMessage: message }
}
