// Reports which disconnected nodes the open round waits for, and until when.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { listPending } from '#federation/coordinator/campaign/decide.ts'
import { getContactMs, getOfflineMs } from '#federation/coordinator/campaign/offline-nodes.ts'
import { getEvaluationWaits, getRoundFacts } from '#federation/coordinator/campaign/round-facts.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { getGroupWaits } from '#federation/coordinator/groups/decide.ts'
import { getMaskingFacts } from '#federation/coordinator/groups/facts.ts'
import { getPlannedMasking } from '#federation/coordinator/plan/protection.ts'
import { getZoneMap } from '#federation/coordinator/plan/zone-map.ts'
import type { DisconnectedNodes } from '#federation/wire/generated/tributary.ts'

const MAX_NAMED_NODES = 20

interface Waits {
  readonly untilMs: readonly (readonly [node: string, ms: number])[]
  readonly areNeeded: boolean
}

const NO_WAITS: Waits = { untilMs: [], areNeeded: false }

export function describeDisconnected(campaign: Campaign, nowMs: number): DisconnectedNodes | undefined {
  const { current: round, plan, failure } = campaign
  if (!round || round.closed || plan.finished || failure) return undefined
  const { untilMs, areNeeded } = (round.result ? listEvaluationWaits : listCollectionWaits)(campaign, round)
  const awaited = untilMs.filter(([, ms]) => ms > nowMs)
  if (awaited.length === 0) return undefined
  const nodes = awaited.map(([node]) => node).sort()
  const untilUnixMs = Math.ceil(awaited.reduce((latest, [, ms]) => Math.max(latest, ms), 0))
  return { nodes: nodes.slice(0, MAX_NAMED_NODES), count: nodes.length, untilUnixMs, areNeeded }
}

function listEvaluationWaits(campaign: Campaign, round: Round): Waits {
  const deadlineMs = round.result?.evaluationDeadlineMs ?? 0
  const waits = getEvaluationWaits(campaign, round).filter(
    ([node, ms]) => ms < Infinity && isDisconnected(campaign, round, node),
  )
  return { untilMs: waits.map(([node, ms]) => [node, Math.min(ms, deadlineMs)]), areNeeded: false }
}

function listCollectionWaits(campaign: Campaign, round: Round): Waits {
  if (!round.isCollecting() || round.attempt.pausedMs !== undefined) return NO_WAITS
  const facts = getRoundFacts(campaign, round)
  const { deadlineMs, probes } = facts
  const pending = listPending(facts)
  const isSurveyed = (node: string): boolean => !!round.attempt.surveys && !!campaign.survey?.has(node)
  const nodes = pending.filter((node) => !isSurveyed(node) && isDisconnected(campaign, round, node))
  const others = facts.accepted.size + pending.length - nodes.length
  const enough = round.attempt.surveys ? undefined : (facts.bufferSize ?? facts.enoughUpdates)
  if (others >= (enough ?? Infinity)) return NO_WAITS
  const areNeeded = others < facts.minimumUpdates || areNeededByZone(campaign, round, nodes)
  if (areNeeded || nodes.length === 0) return { untilMs: nodes.map((node) => [node, deadlineMs]), areNeeded }
  const minMembers = round.attempt.surveys ? undefined : getPlannedMasking(campaign.plan)?.minMembers
  const getGroupWaitMs = minMembers
    ? getGroupWaits(getMaskingFacts(campaign, round, { minMembers, availableMs: campaign.startedMs }))
    : () => Infinity
  const getUntilMs = (node: string): number =>
    Math.min(
      deadlineMs,
      getOfflineMs(campaign, round, node),
      probes?.nodes.has(node) ? probes.untilMs : Infinity,
      getGroupWaitMs(node),
    )
  return { untilMs: nodes.map((node) => [node, getUntilMs(node)]), areNeeded }
}

/** Whether some zone needs the disconnected nodes for its own quorum. Below that quorum, a zone delivers no updates. */
function areNeededByZone({ plan }: Campaign, round: Round, disconnected: readonly string[]): boolean {
  const absent = new Set(disconnected)
  return plan.tiers.some((zone) => {
    const chosen = [...getZoneMap(plan).members(zone.name)].filter((node) => round.isChosen(node))
    const present = chosen.filter((node) => !absent.has(node)).length
    return !round.attempt.surveys && present > 0 && present < Math.min(zone.minimumUpdates, chosen.length)
  })
}

function isDisconnected(campaign: Campaign, round: Round, node: string): boolean {
  if (getContactMs(campaign, round, node) === Infinity) return false
  if (campaign.plan.offlineSeconds !== undefined || campaign.startedMs > round.attempt.openedMs) return true
  // Without `offlineSeconds`, the plan does not say which pods are still starting. To avoid listing those as
  // disconnected, list only pods that have been connected before.
  const { lastSeenMs, expectedMs } = campaign.presence.get(node)
  return lastSeenMs > 0 && lastSeenMs >= expectedMs
}
