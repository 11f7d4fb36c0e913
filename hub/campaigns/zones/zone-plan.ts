// Computes an edge controller's assignment, which contains everything needed to run the zone's rounds.
import {
  type CampaignStart,
  HoldoutSplit,
  type MergedRound,
  type RoundBasis,
  type RoundPlan,
  type TierPlan,
} from '#federation/wire/generated/tributary.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { pickSumLength } from '#federation/coordinator/campaign/codec.ts'
import { checkPodRelease, getImageReleases } from '#federation/coordinator/campaign/pod-release.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { toScoredBase } from '#federation/coordinator/campaign/training-settings.ts'
import { getSettledRound } from '#federation/coordinator/placement.ts'
import type { StartRecord } from '#federation/coordinator/store/records.ts'
import type { PlannedZone } from '#federation/coordinator/plan/zones.ts'
import { getZoneMap } from '#federation/coordinator/plan/zone-map.ts'
import { cutsOff, hasEnough } from './enough-updates.ts'

/** `left` is the fraction (0 to 1) of the round's time that remained when the controller was assigned the round. */
export function buildZonePlan(
  campaign: Campaign,
  zone: PlannedZone,
  left: number,
): Omit<TierPlan, 'tokenKeys' | 'agentUsername'> {
  const { plan } = campaign
  const members = getZoneMap(plan).members(zone.name)
  const round = findCollectingRound(campaign)
  const zoneRound = round && buildZoneRound(campaign, zone, { round, left })
  const participants = plan.participants.filter(({ node }) => members.has(node))
  const { local } = plan.training
  // Edge controllers have stored a stratified split as RANDOM, and reject a change. The pod's data set selects the strata.
  const holdoutSplit =
    local.holdoutSplit === HoldoutSplit.STRATIFIED ? HoldoutSplit.RANDOM : local.holdoutSplit
  const training = { ...plan.training, local: { ...local, holdoutSplit } }
  return {
    epoch: zone.epoch,
    plan: {
      ...plan,
      training,
      participants,
      round: zoneRound,
      tiers: [],
      permit: undefined,
      evaluators: undefined,
      reading: undefined,
      // A zone must keep waiting for its offline nodes until the hub has enough updates to close the whole round.
      offlineSeconds: round && hasEnough(round) ? plan.offlineSeconds : undefined,
    },
    start: campaign.start && toCampaignStart(campaign.start),
    basis: round && zoneRound && buildRoundBasis(campaign, round, members),
    merged: getMergedRound(campaign, members),
    settledRound: getSettledRound(campaign),
  }
}

/** Returns the round that is currently collecting updates. Later plan changes do not alter its settings. */
function findCollectingRound({ current, plan, failure }: Campaign): Round | undefined {
  if (!current?.isCollecting() || current.attempt.pausedMs !== undefined) return undefined
  // The hub runs the survey itself.
  if (current.attempt.surveys) return undefined
  return plan.finished || failure ? undefined : current
}

function buildZoneRound(
  { plan }: Campaign,
  zone: PlannedZone,
  { round: { attempt }, left }: { round: Round; left: number },
): RoundPlan | undefined {
  const members = getZoneMap(plan).members(zone.name)
  const participants = attempt.participants.filter((node) => members.has(node))
  if (participants.length === 0) return undefined
  return {
    round: attempt.round,
    attempt: attempt.attempt,
    participants,
    minimumUpdates: Math.min(zone.minimumUpdates, participants.length),
    // A controller that starts mid-round gets less time. Otherwise its sum would arrive after the round closes.
    deadlineSeconds: Math.max(1, Math.ceil(zone.deadlineSeconds * left)),
    rounds: Math.max(attempt.round, attempt.limits?.rounds ?? plan.round?.rounds ?? 0),
    population: attempt.population,
  }
}

function toCampaignStart({ tensors, localRanges, graphs, scoredBase, ...start }: StartRecord): CampaignStart {
  const shapes = tensors.map(({ shape, trainable }) => ({ dimensions: shape, trainable }))
  return {
    ...start,
    graphs: toCompiledGraphs(graphs),
    tensors: shapes,
    localRanges,
    scoredBase: toScoredBase(scoredBase),
  }
}

function buildRoundBasis(campaign: Campaign, round: Round, members: ReadonlySet<string>): RoundBasis {
  const { counted: updates, rounds } = campaign
  const { base, learningRate, population, bestRound, published, clippingNorm } = round.attempt
  const counted = [...updates.get(round.number).keys()].filter((node) => members.has(node)).sort()
  // Include only nodes that are connected to the hub. Other nodes report failures directly to the controller.
  const atHub = [...round.failedInTraining()].filter(
    (node) => members.has(node) && campaign.presence.getRoute(node).to === 'here',
  )
  const failed = [...new Set([...atHub, ...listHiddenPods(campaign, members)])].sort()
  const deltas = rounds.get(round.number - 1)?.result?.deltas ?? []
  return {
    round: round.number,
    parameters: base,
    learningRate,
    population,
    deltas,
    counted,
    failed,
    bestRound,
    published,
    clippingNorm,
    ...pickSumLength(round.attempt),
    ...(hasEnough(round) && cutsOff(round) && { hasEnough: true }),
  }
}

/** The pods that are too old, although their controller would give them work. */
function listHiddenPods(campaign: Campaign, members: ReadonlySet<string>): string[] {
  const suspects = members.intersection(getImageReleases(campaign.plan))
  return [...suspects].filter((node) => checkPodRelease(campaign, node))
}

function getMergedRound(campaign: Campaign, members: ReadonlySet<string>): MergedRound | undefined {
  const merged = [...campaign.rounds.values()].filter(({ result }) => result)
  const newest = merged.reduce<Round | undefined>((a, b) => (a && a.number > b.number ? a : b), undefined)
  if (!newest?.result) return undefined
  const { parameters, deltas, evaluationDeadlineMs, ranges } = newest.result
  const missing = newest.closed ? [] : newest.missingEvaluations()
  const evaluators = missing.filter((node) => members.has(node) && !checkPodRelease(campaign, node))
  const shared = { round: newest.number, parameters, deltas, evaluators, ranges }
  const { limits } = newest.attempt
  const cutOff = newest.commit?.cutOff?.filter((node) => members.has(node)) ?? []
  return {
    ...shared,
    evaluationDeadlineUnixMs: evaluationDeadlineMs,
    ...(limits && { rounds: limits.rounds }),
    ...(cutOff.length > 0 && { cutOff: { nodes: cutOff } }),
  }
}
