// Notices when a round could close if the zones delivered the updates that they hold. No zone can see that by itself,
// and each would otherwise wait for its slowest node.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { decideRound, isOffline, listPending } from '#federation/coordinator/campaign/decide.ts'
import { getRoundFacts } from '#federation/coordinator/campaign/round-facts.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { getZoneMap } from '#federation/coordinator/plan/zone-map.ts'
import type { PlannedZone } from '#federation/coordinator/plan/zones.ts'
import type { AttemptRecord } from '#federation/coordinator/store/records.ts'

/** Not persisted, because the controllers report again after a restart. */
const attemptsWithEnough = new WeakSet<AttemptRecord>()

export function hasEnough({ attempt }: Round): boolean {
  return attemptsWithEnough.has(attempt)
}

/** Whether the round may close without waiting for nodes that are still connected and training. */
export function cutsOff({ attempt }: Round): boolean {
  return attempt.enoughUpdates !== undefined || attempt.probing !== undefined
}

/** Notifies the zones once there is enough. */
export function checkEnough(campaign: Campaign, nowMs: number): void {
  const { current: round, plan } = campaign
  if (plan.tiers.length === 0 || !round?.isCollecting() || hasEnough(round)) return
  if (!cutsOff(round) && plan.offlineSeconds === undefined) return
  const facts = getRoundFacts(campaign, round)
  const held = plan.tiers.flatMap((zone) => listDeliverable(campaign, round, zone))
  const accepted = new Set([...facts.accepted, ...held])
  const unmergeable = campaign.strategy.precondition(accepted.size) !== undefined
  const delivered = { ...facts, accepted, unmergeable }
  if (decideRound(delivered, nowMs).act !== 'commit') return
  // Notify the zones only to end a wait for a slow or offline node. A zone delivers anyway once all its nodes finish.
  if (!cutsOff(round) && !listPending(delivered).some((node) => isOffline(facts, node, nowMs))) return
  attemptsWithEnough.add(round.attempt)
  campaign.changed()
}

/** The updates of a zone count only if it has its quorum and can reach the hub. */
function listDeliverable({ plan, presence, counted }: Campaign, round: Round, zone: PlannedZone): string[] {
  const report = presence.controllers.getReport(zone.name)
  if (report?.round !== round.number || report.attempt !== round.attempt.attempt) return []
  if (!presence.controllers.isConnected(zone.name)) return []
  const chosen = [...getZoneMap(plan).members(zone.name)].filter((node) => round.isChosen(node))
  const accepted = chosen.filter(
    (node) => report.participants.get(node)?.updateAccepted === true || counted.get(round.number).has(node),
  )
  return accepted.length >= Math.min(zone.minimumUpdates, chosen.length) ? accepted : []
}
