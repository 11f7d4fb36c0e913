// Reports which disconnected nodes the open round waits for, and until when.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { listPending } from '#federation/coordinator/campaign/decide.ts'
import { getContactMs, getOfflineMs } from '#federation/coordinator/campaign/offline-nodes.ts'
import { getEvaluationWaits, getRoundFacts } from '#federation/coordinator/campaign/round-facts.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { getAwaitedUntilMs } from '#federation/coordinator/groups/decide.ts'
import { getMaskingFacts } from '#federation/coordinator/groups/facts.ts'
import { getPlannedMasking } from '#federation/coordinator/plan/protection.ts'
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
  const areNeeded = others < facts.minimumUpdates
  if (areNeeded || nodes.length === 0) return { untilMs: nodes.map((node) => [node, deadlineMs]), areNeeded }
  const minMembers = round.attempt.surveys ? undefined : getPlannedMasking(campaign.plan)?.minMembers
  const masking =
    minMembers && getMaskingFacts(campaign, round, { minMembers, availableMs: campaign.startedMs })
  const getUntilMs = (node: string): number =>
    Math.min(
      deadlineMs,
      getOfflineMs(campaign, round, node),
      probes?.nodes.has(node) ? probes.untilMs : Infinity,
      masking ? getAwaitedUntilMs(masking, node) : Infinity,
    )
  return { untilMs: nodes.map((node) => [node, getUntilMs(node)]), areNeeded }
}

function isDisconnected(campaign: Campaign, round: Round, node: string): boolean {
  if (getContactMs(campaign, round, node) === Infinity) return false
  if (campaign.plan.offlineSeconds !== undefined || campaign.startedMs > round.attempt.openedMs) return true
  // Without offlineSeconds the plan does not say which pods are starting, so the pod must have connected before.
  const { lastSeenMs, expectedMs } = campaign.presence.get(node)
  return lastSeenMs > 0 && lastSeenMs >= expectedMs
}
