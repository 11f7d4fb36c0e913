// Builds the campaign state for the operator. The state is rebuilt on every request; results/ has the stored parts.
import { getPlanType } from '#federation/campaign-types.ts'
import { CAMPAIGN_FLAGS } from '#federation/wire/released-flags.ts'
import { getAnswers } from '#federation/coordinator/campaign/answers.ts'
import { getProtection } from '#federation/coordinator/plan/protection.ts'
import { serializeProtection } from '#federation/privacy/settings.ts'
import {
  RoundState_Phase,
  type CampaignState,
  type Conflict,
  type LateCounts,
  type ParticipantState,
  type RoundState,
} from '#federation/wire/generated/tributary.ts'
import type { UpdateRecord } from '#federation/coordinator/store/records.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { getPhase, type Phase } from '#federation/coordinator/campaign/decide.ts'
import { getRoundFacts } from '#federation/coordinator/campaign/round-facts.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { describeMasking } from '#federation/coordinator/groups/state.ts'
import { describeClipping } from '#federation/coordinator/merging/influence.ts'
import { buildParticipantStates } from '#federation/coordinator/nodes/states.ts'
import { RETAINED_ROUNDS } from '#federation/coordinator/placement.ts'
import { isMeasuredLoss } from '#federation/coordinator/plan/measured-loss.ts'
import { NEWEST_REVISION } from '#federation/revision.ts'
import { sumBy } from '#util/sum.ts'
import { discloseCampaign, discloseRound } from './disclosure.ts'
import { describeDisconnected } from './disconnected-nodes.ts'
import { sumFleetData } from './fleet-data.ts'
import { groupByAccelerator } from './accelerator-usage.ts'
import { listMostRejected } from './planning/rejections.ts'
import { buildCampaignResults, buildRoundResults } from './results/result-state.ts'
import { getAwaitedPermit } from './permits.ts'
import { buildZoneStates } from './zone-states.ts'

const PHASES: Record<Phase, RoundState_Phase> = {
  Collecting: RoundState_Phase.COLLECTING,
  Merging: RoundState_Phase.MERGING,
  Evaluating: RoundState_Phase.EVALUATING,
  Done: RoundState_Phase.DONE,
  Short: RoundState_Phase.SHORT,
}

/** The newest version published by a campaign. */
interface Published {
  readonly round: number
  readonly version: number
}

export function buildCampaignState(
  campaign: Campaign,
  published: Published | undefined,
  nowMs: number,
): CampaignState {
  const finished = [...campaign.rounds.values()].filter((round) => round.closed)
  const { warnings: messages, podBytes, trainableCount, maxRounds } = campaign.start ?? {}
  return discloseCampaign(campaign.plan, {
    uid: campaign.uid,
    known: true,
    namespace: campaign.plan.namespace,
    protection: serializeProtection(getProtection(campaign.plan)),
    baseVersion: campaign.start?.baseVersion ?? 0,
    current: campaign.current && {
      ...buildRoundState(campaign, campaign.current),
      participants: campaign.current.attempt.participants,
      probing: campaign.current.attempt.probing,
    },
    history: finished
      .toSorted((a, b) => b.number - a.number)
      .slice(0, RETAINED_ROUNDS)
      .map((round) => buildRoundState(campaign, round)),
    participants: withIdleRounds(campaign, buildParticipantStates(campaign)),
    failureReason: campaign.failure?.reason ?? '',
    failureMessage: campaign.failure?.message ?? '',
    modelUid: campaign.plan.modelUid,
    publishedRound: published?.round ?? 0,
    publishedVersion: published?.version ?? 0,
    tiers: buildZoneStates(campaign),
    conflicts: listConflicts(campaign),
    rejections: listMostRejected(campaign),
    survey: campaign.start?.survey,
    trainedOn: groupByAccelerator(campaign.rounds.values()),
    data: sumFleetData(campaign.rounds.values()),
    problem: (campaign.current ? undefined : campaign.blockers.current?.message) ?? '',
    ...buildCampaignResults(campaign),
    ...(messages && { warnings: { messages } }),
    ...(podBytes !== undefined && { podBytes }),
    trainableCount,
    ...(maxRounds !== undefined && { maxRounds }),
    disconnected: describeDisconnected(campaign, nowMs),
    awaitedPermit: getAwaitedPermit(campaign),
    revision: campaign.plan.revision ?? 0,
    ...CAMPAIGN_FLAGS,
  })
}

/** Only the hub can count idle rounds, because an edge controller sees only its own part of each round. */
function withIdleRounds({ rounds }: Campaign, states: readonly ParticipantState[]): ParticipantState[] {
  const newestFirst = [...rounds.values()].toSorted((a, b) => b.number - a.number)
  return states.map((state) => {
    const last = newestFirst.findIndex((round) => round.wasAsked(state.node))
    return { ...state, idleRounds: last < 0 ? newestFirst.length : last }
  })
}

/** Each node has at most one conflict per round. */
const MAX_CONFLICTS = 10

function listConflicts({ rounds }: Campaign): Conflict[] {
  return [...rounds.values()]
    .flatMap(({ number, conflicts }) =>
      [...conflicts.values()].map((conflict) => ({ round: number, ...conflict })),
    )
    .toSorted((a, b) => b.refusedMs - a.refusedMs)
    .slice(0, MAX_CONFLICTS)
    .map(({ round, participant, accepted, refused }) => ({
      round,
      node: participant,
      acceptedDigest: accepted,
      refusedDigest: refused,
    }))
}

export function unknownCampaign(uid: string): CampaignState {
  return {
    uid,
    known: false,
    baseVersion: 0,
    current: undefined,
    history: [],
    participants: [],
    failureReason: '',
    failureMessage: '',
    modelUid: '',
    publishedRound: 0,
    publishedVersion: 0,
    tiers: [],
    conflicts: [],
    survey: undefined,
    problem: '',
    revision: NEWEST_REVISION,
    ...CAMPAIGN_FLAGS,
  }
}

/** Omits participant names: ten rounds with thousands of nodes would not fit in one message. */
export function buildRoundState(campaign: Campaign, round: Round): RoundState {
  return discloseRound(campaign.plan, {
    round: round.number,
    attempt: round.attempt.attempt,
    phase: PHASES[getPhase(getRoundFacts(campaign, round))],
    ...sumContributions(campaign, listContributions(campaign, round)),
    wanted: campaign.lateRule?.bufferSize ?? countExpected(campaign, round),
    enoughUpdates: round.attempt.enoughUpdates,
    cutOff: round.commit?.cutOff?.length,
    ...buildSurveyState(campaign, round),
    minimumUpdates: round.attempt.minimumUpdates,
    ...buildRoundResults(campaign, round),
    openedUnixMs: round.attempt.openedMs,
    deadlineUnixMs: campaign.getDeadline(round),
    closedUnixMs: getClosedAtMs(round),
    parametersDigest: round.result?.parameters.digest ?? '',
    participants: [],
    ...getRoundReason(campaign, round),
    late: countLateUpdates(campaign, round),
    clipping: describeClipping(campaign, round),
    masking: describeMasking(campaign, round),
  })
}

/** During the survey, `received` is the number of nodes that have responded. */
function buildSurveyState({ survey }: Campaign, round: Round): Partial<RoundState> {
  const { surveys, participants } = round.attempt
  if (!surveys || !round.isCollecting()) return {}
  return {
    phase: RoundState_Phase.SURVEYING,
    received: survey?.responseCount ?? 0,
    wanted: participants.length,
  }
}

function countLateUpdates({ counted }: Campaign, round: Round): LateCounts {
  const { number, dropped, updates } = round
  const late = [...counted.get(number).values()].filter(({ trainedFrom }) => trainedFrom < number)
  // An update rejected by an edge controller may since have arrived by another route.
  const lost = [...dropped.keys()].filter((node) => !updates.has(node) && !round.isCutOff(node))
  return { dropped: lost.length, counted: late.length }
}

function getRoundReason(campaign: Campaign, round: Round): Pick<RoundState, 'reason' | 'message'> {
  if (round.isShort() && !round.commit) {
    const message = campaign.strategy.precondition(campaign.counted.get(round.number).size)
    const reason = round.short?.reason ?? ''
    return {
      reason,
      message: (reason === 'UpdatesNotMergeable' ? message : describeMasking(campaign, round)?.message) ?? '',
    }
  }
  const found = round === campaign.current ? campaign.blockers.current : undefined
  return { reason: found?.reason ?? '', message: found?.message ?? '' }
}

function countExpected(campaign: Campaign, round: Round): number {
  const { attempt } = round
  const received = getAnswers(campaign, round)
  const expected = new Set(attempt.participants)
  for (const node of attempt.probing?.nodes ?? []) expected.delete(node)
  for (const node of received.keys()) expected.add(node)
  const wanted = Math.min(expected.size, Math.max(received.size, attempt.enoughUpdates ?? Infinity))
  return attempt.probing ? Math.max(wanted, attempt.minimumUpdates) : wanted
}

type Contribution = Pick<UpdateRecord, 'samples' | 'loss'>

/** The round's updates, or the responses to a task. */
function listContributions({ counted, plan }: Campaign, round: Round): readonly Contribution[] {
  if (!getPlanType(plan).hasUpdates)
    return [...round.evaluations.values()].map(({ samples }) => ({ samples, loss: 0 }))
  return round.commit?.updates ?? [...counted.get(round.number).values()]
}

function sumContributions(
  { plan }: Campaign,
  updates: readonly Contribution[],
): Pick<RoundState, 'received' | 'samples' | 'trainingLoss'> {
  const countSamples = (all: readonly Contribution[]) => sumBy(all, (update) => update.samples)
  const weightedLoss = sumBy(updates, (update) => update.samples * update.loss)
  const weight = countSamples(updates.filter(({ loss }) => isMeasuredLoss(plan, loss)))
  const unknown = getPlanType(plan).alwaysReportsLoss ? 0 : Number.NaN
  return {
    received: updates.length,
    samples: countSamples(updates),
    trainingLoss: weight > 0 ? weightedLoss / weight : unknown,
  }
}

function getClosedAtMs(round: Round): number {
  if (round.closed) return round.closed.closedMs
  return round.isShort() ? (round.short?.closedMs ?? 0) : 0
}
