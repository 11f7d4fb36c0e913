// Builds the edge controller states reported to the operator, one short entry per zone.
import type { TierState } from '../../wire/generated/tributary.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { PlannedZone } from '../plan/zones.ts'
import { zonesOf } from '../plan/zone-map.ts'

/** Maximum number of nodes named in a message. */
const NAMED = 5

export function zoneStates(campaign: Campaign): TierState[] {
  return campaign.plan.tiers.map((zone) => zoneState(campaign, zone))
}

function zoneState(campaign: Campaign, zone: PlannedZone): TierState {
  const { plan, current, startedMs } = campaign
  const { controllers } = campaign.presence
  const { name, epoch } = zone
  const report = controllers.reportOf(name)
  const members = zonesOf(plan).members(name)
  const round = current?.number ?? 0
  const states = report?.round === round ? [...report.participants.values()] : []
  const received = states.filter(({ updateAccepted }) => updateAccepted)
  return {
    name,
    epoch,
    connected: controllers.isConnected(name),
    lastSeenUnixMs: controllers.lastSeenMs(zone, startedMs),
    round,
    received: received.length,
    wanted: current?.attempt.participants.filter((node) => members.has(node)).length ?? 0,
    delivered: [...(current?.sums.values() ?? [])].some(({ tier }) => tier === name),
    ...problemOf(campaign, zone),
  }
}

/** The problem reported by the controller, or Unreachable if its nodes cannot reach it. */
function problemOf(
  campaign: Campaign,
  zone: PlannedZone,
): Pick<TierState, 'problemReason' | 'problemMessage'> {
  const { plan } = campaign
  const { controllers } = campaign.presence
  const { problemReason = '', problemMessage = '' } = controllers.reportOf(zone.name) ?? {}
  const members = zonesOf(plan).members(zone.name)
  // Ignore nodes that left the zone or campaign, because they will never report recovery.
  const isOfZone = (node: string): boolean => members.has(node) && campaign.podOf(node) !== undefined
  const nodes = controllers.outOfReach(zone.name).filter(isOfZone)
  // Unreachable takes precedence over QuorumNotReached, which it may have caused.
  const isExplained = problemReason === '' || problemReason === 'QuorumNotReached'
  if (!isExplained || nodes.length === 0) return { problemReason, problemMessage }
  const address = controllers.introductionOf(zone)?.address ?? ''
  const more = nodes.length > NAMED ? ` and ${nodes.length - NAMED} more` : ''
  const message = `nodes that cannot reach ${address} fell back to the hub: ${nodes.slice(0, NAMED).join(', ')}${more}`
  return { problemReason: 'Unreachable', problemMessage: message }
}
