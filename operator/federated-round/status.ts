// Builds a FederatedRound's status. Every reconcile recomputes it in full from the observation and situation.
import type { FederatedRoundStatus } from '#crds/federated-round.ts'
import type { CampaignState, RoundState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { commonStatus, isTrue, timestamp } from '#operator/conditions.ts'
import { shownMetrics } from '#operator/shown-metrics.ts'
import { attention, withTold } from './attention.ts'
import { conditionFacts } from './condition-facts.ts'
import type { Observation } from './decision.ts'
import { lastDone, publishedVersion } from './progress.ts'
import { findLostProgress } from './restore.ts'
import type { Situation } from './situation.ts'
import { surveyStatus } from './survey-status.ts'
import { zonesStatus } from './edge-controllers/status.ts'
import type { Placement } from './edge-controllers/placement.ts'

/** Number of rounds kept in the status; the hub has the older ones. */
const HISTORY = 10

export function statusOf(
  seen: Observation,
  situation: Situation,
  placed: Placement[],
  rejection?: string,
): FederatedRoundStatus {
  const { campaign, now } = seen
  if (situation.kind === 'ended' && hasEnded(campaign.status))
    return asTold(campaign.status, campaign.generation)
  const common = {
    ...commonStatus(campaign, conditionFacts(seen, situation, placed, rejection), now),
    observedUid: campaign.uid,
    phase: rejection !== undefined && phaseOf(situation) === 'Training' ? 'Waiting' : phaseOf(situation),
    rounds: campaign.spec.rounds,
  }
  if (situation.kind === 'ended' && situation.restored) return { ...situation.restored, ...common }
  return withoutUndefined({
    ...(isHubMute(seen)
      ? lastKnown(campaign.status)
      : { ...progress(seen), ...zonesStatus(seen, placed, situation.kind === 'ended') }),
    ...common,
    restarted: campaign.status?.restarted,
    waitingSince: waitingSince(situation, campaign.status),
    participants: participantsOf(seen, situation),
  })
}

/** Whether the hub is unreachable or has lost the campaign's data. */
function isHubMute(seen: Observation): boolean {
  return seen.hub.kind === 'unreachable' || findLostProgress(seen) !== undefined
}

/** A failed campaign shows its nodes' last reports, which often explain the failure. */
function participantsOf(seen: Observation, situation: Situation): FederatedRoundStatus['participants'] {
  const told = seen.campaign.status?.participants
  if (situation.kind === 'ended' && situation.outcome === 'Complete') return told
  const found = attention(seen)
  return isHubMute(seen) ? withTold(found, told ?? []) : found
}

/** The start deadline keeps running while the hub is unreachable. */
function waitingSince(situation: Situation, told: FederatedRoundStatus | undefined): string | undefined {
  if (situation.kind === 'hubUnreachable') return told?.waitingSince
  return situation.kind === 'waiting' ? timestamp(situation.since) : undefined
}

/** A finished campaign's status is final, regardless of later changes to nodes or model. */
function asTold(status: FederatedRoundStatus, generation: number): FederatedRoundStatus {
  const told = status.conditions ?? []
  // Backfill Stalled for campaigns that failed under an older release.
  const stalled = isTrue(told, 'Stalled')
    ? []
    : told.filter(({ type }) => type === 'Failed' && isTrue(told, type))
  const conditions = [...told, ...stalled.map((failure) => ({ ...failure, type: 'Stalled' }))].map(
    (condition) => ({ ...condition, observedGeneration: generation }),
  )
  return withoutUndefined({ ...status, observedGeneration: generation, conditions })
}

function hasEnded(status: FederatedRoundStatus | undefined): status is FederatedRoundStatus {
  return isTrue(status?.conditions, 'Complete') || isTrue(status?.conditions, 'Failed')
}

const PHASES = {
  [Phase.SURVEYING]: 'Surveying',
  [Phase.COLLECTING]: 'Training',
  [Phase.MERGING]: 'Merging',
  [Phase.EVALUATING]: 'Evaluating',
}

/** Summarizes the situation as status.phase. */
export function phaseOf(situation: Situation): string {
  switch (situation.kind) {
    case 'ended':
      return situation.outcome === 'Complete' ? 'Completed' : 'Failed'
    case 'running':
      return PHASES[situation.round.phase as keyof typeof PHASES]
    case 'planning':
      return 'Training'
    case 'publishing':
      return 'Publishing'
    case 'suspended':
      return 'Suspended'
    case 'waiting':
    case 'backingOff':
    case 'hubUnreachable':
    case 'hubOutdated':
      return 'Waiting'
  }
}

/** Keeps the last known values of the fields that come from the hub. */
function lastKnown(status: FederatedRoundStatus | undefined): Partial<FederatedRoundStatus> {
  if (!status) return {}
  const { conditions: _conditions, participants: _participants, waitingSince: _since, ...kept } = status
  return kept
}

function progress(seen: Observation): Partial<FederatedRoundStatus> {
  if (seen.hub.kind !== 'known') return {}
  const { current, history, baseVersion, conflicts } = seen.hub.state
  const done = lastDone(seen)
  const shown = current ?? done
  const rounds = seen.campaign.spec.rounds
  return {
    round: shown?.round ?? 0,
    roundProgress: `${shown?.round ?? 0}/${rounds}`,
    ...(baseVersion > 0 ? { baseVersion } : {}),
    ...(shown ? currentRound(shown) : {}),
    ...metricOf(seen, done),
    ...modelVersionOf(seen),
    ...surveyStatus(seen.hub.state.survey, seen.model?.data),
    ...dataStatus(seen.hub.state),
    ...trainedOnStatus(seen.hub.state),
    history: summaries(current, history),
    ...(conflicts.length > 0 && { refusedUpdates: conflicts.slice(0, HISTORY) }),
  }
}

/** Never decreases: a published version stays in the status even if the hub has lost it. */
function modelVersionOf(seen: Observation): Partial<FederatedRoundStatus> {
  const shown = Number(seen.campaign.status?.modelVersion?.slice(1) ?? 0)
  const version = Math.max(publishedVersion(seen) ?? 0, shown)
  return version > 0 ? { modelVersion: `v${version}` } : {}
}

function dataStatus({ data }: CampaignState): Partial<FederatedRoundStatus> {
  if (!data) return {}
  const { skipped, notes, droppingNodes, dropping, ...totals } = data
  return {
    data: {
      ...totals,
      ...(Object.keys(skipped).length > 0 && { skipped }),
      ...(notes.length > 0 && { notes }),
      ...(droppingNodes > 0 && { droppingNodes, dropping }),
    },
  }
}

function trainedOnStatus({ trainedOn }: CampaignState): Partial<FederatedRoundStatus> {
  return trainedOn ? { trainedOn: trainedOn.groups } : {}
}

function currentRound(round: RoundState): Partial<FederatedRoundStatus> {
  const isOpen = round.phase === Phase.COLLECTING || round.phase === Phase.SURVEYING
  return {
    attempt: round.attempt,
    updates: { received: round.received, wanted: round.wanted, ...lateOf(round) },
    updatesProgress: `${round.received}/${round.wanted}`,
    ...(isOpen && round.deadlineUnixMs > 0 ? { roundDeadline: timestamp(round.deadlineUnixMs) } : {}),
  }
}

function metricOf(seen: Observation, done: RoundState | undefined): Partial<FederatedRoundStatus> {
  if (!done) return {}
  const wanted = [seen.campaign.spec.until?.metric, 'accuracy', 'loss'].find(
    (name) => name !== undefined && done.metrics[name] !== undefined,
  )
  if (wanted === undefined) return {}
  return { metric: (done.metrics[wanted] ?? 0).toFixed(3), metricName: wanted }
}

function summaries(
  current: RoundState | undefined,
  history: RoundState[],
): NonNullable<FederatedRoundStatus['history']> {
  const finished = [...(current ? [current] : []), ...history].filter((round) => round.phase === Phase.DONE)
  const byRound = new Map(finished.map((round) => [round.round, round]))
  return [...byRound.values()]
    .sort((a, b) => b.round - a.round)
    .slice(0, HISTORY)
    .map((round) => ({
      round: round.round,
      updates: round.received,
      wanted: round.wanted,
      samples: round.samples,
      evaluations: round.evaluations,
      metrics: shownMetrics(round.metrics),
      ...lateOf(round),
      completedAt: timestamp(round.closedUnixMs),
    }))
}

function lateOf({ late }: RoundState): Pick<NonNullable<FederatedRoundStatus['updates']>, 'late'> {
  const { counted, dropped } = late ?? { counted: 0, dropped: 0 }
  return counted + dropped === 0 ? {} : { late: { counted, dropped } }
}

function withoutUndefined<T extends object>(value: { [K in keyof T]: T[K] | undefined }): T {
  return Object.fromEntries(Object.entries(value).filter(([, entry]) => entry !== undefined)) as T
}
