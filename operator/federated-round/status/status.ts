// Builds a FederatedRound's status. Every reconcile recomputes it in full from the observation and situation.
import { withCoverageColumn } from '#crds/common/coverage.ts'
import { formatMetricValue } from '#crds/federated-round/privacy-status.ts'
import { getRounds, getCampaignType, listDeclaredMetrics } from '#crds/federated-round/spec-access.ts'
import { toStatusRound, type StatusRound } from '#crds/round-summary/stored.ts'
import { toRoundSummary } from '#crds/round-summary/summary.ts'
import type { CampaignType } from '#federation/campaign-types.ts'
import type { ConditionInput } from '#operator/runtime/conditions.ts'
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { CampaignState, RoundState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { buildCommonStatus, isConditionTrue, formatTimestamp } from '#operator/runtime/conditions.ts'
import { getOperatorType } from '../campaign-types/index.ts'
import { listParticipantIssues, mergePreviousIssues } from './participant-issues.ts'
import { buildComparisonStatus } from './comparison.ts'
import { buildConditions } from './conditions.ts'
import { buildResults } from './evaluation.ts'
import { buildWarnings, keepWarnings } from './warnings.ts'
import type { Observation } from '../types.ts'
import { findLastDoneRound, findPublishedResult } from '../progress.ts'
import { getMetric } from '../scores.ts'
import { buildEvaluatorsStatus } from './evaluators.ts'
import { findLostProgress } from '../restore/restore.ts'
import type { Situation } from '../situation.ts'
import { buildPrivacyStatus } from './privacy.ts'
import { buildSurveyStatus } from './survey.ts'
import { buildWaitingStatus } from './waiting.ts'
import { buildZonesStatus } from '../edge-controllers/status.ts'
import type { Placement } from '../edge-controllers/placement.ts'
import { buildSettingsStatus } from '../settings.ts'

/** Number of rounds kept in the status; the CampaignRecord has older ones. */
const MAX_HISTORY = 10

export function buildStatus(
  observed: Observation,
  situation: Situation,
  placements: Placement[],
  rejection?: string,
): FederatedRoundStatus {
  const { campaign, now } = observed
  if (situation.kind === 'ended' && hasEnded(campaign.status))
    return keepFinalStatus(campaign.status, campaign.generation)
  const conditions = buildConditions(observed, situation, placements, rejection)
  const buildCommon = (warnings: ConditionInput[]) => ({
    ...buildCommonStatus(campaign, [...conditions, ...warnings], now),
    observedUid: campaign.uid,
    settings: buildSettingsStatus(observed),
    ...buildTaskStatus(campaign.spec, derivePhase(situation), rejection),
  })
  if (situation.kind === 'ended' && situation.restored) return { ...situation.restored, ...buildCommon([]) }
  const { warnings, ...progress } = buildHubFields(observed, situation, placements)
  return withoutUndefined({
    ...progress,
    ...buildCommon(warnings),
    restarted: campaign.status?.restarted,
    ...buildWaitingStatus(observed, situation),
    participants: buildParticipants(observed, situation),
  })
}

function buildHubFields(
  observed: Observation,
  situation: Situation,
  placements: Placement[],
): Partial<FederatedRoundStatus> & { warnings: ConditionInput[] } {
  if (isHubStateMissing(observed))
    return { ...keepHubFields(observed.campaign.status), warnings: keepWarnings(observed) }
  const progress = buildProgress(observed)
  const isEnded = situation.kind === 'ended'
  return {
    ...progress,
    ...buildZonesStatus(observed, placements, isEnded),
    warnings: buildWarnings(observed, progress, isEnded && situation.outcome === 'Complete'),
  }
}

function buildTaskStatus(
  spec: FederatedRoundSpec,
  phase: string,
  rejection: string | undefined,
): Pick<FederatedRoundStatus, 'task' | 'phase' | 'rounds'> {
  const { task, hasMetrics } = getCampaignType(spec)
  // The hub passes through Evaluating when it closes the round of any task.
  const isWorking = phase === 'Training' || (phase === 'Evaluating' && !hasMetrics)
  const working = rejection === undefined ? getOperatorType(spec).phase : 'Waiting'
  return {
    ...(task !== 'Training' && { task }),
    phase: isWorking ? working : phase,
    rounds: getRounds(spec),
  }
}

function isHubStateMissing(observed: Observation): boolean {
  return observed.hub.kind === 'unreachable' || findLostProgress(observed) !== undefined
}

/** A failed campaign shows its nodes' last reports, which often explain the failure. */
function buildParticipants(
  observed: Observation,
  situation: Situation,
): FederatedRoundStatus['participants'] {
  const previous = observed.campaign.status?.participants
  if (situation.kind === 'ended' && situation.outcome === 'Complete') return previous
  const found = listParticipantIssues(observed)
  return isHubStateMissing(observed) ? mergePreviousIssues(found, previous ?? []) : found
}

/** A finished campaign's status is final, regardless of later changes to nodes or model. */
function keepFinalStatus(status: FederatedRoundStatus, generation: number): FederatedRoundStatus {
  const previous = status.conditions ?? []
  // Backfill Stalled for campaigns that failed under an older release.
  const stalled = isConditionTrue(previous, 'Stalled')
    ? []
    : previous.filter(({ type }) => type === 'Failed' && isConditionTrue(previous, type))
  const conditions = [...previous, ...stalled.map((failure) => ({ ...failure, type: 'Stalled' }))].map(
    (condition) => ({ ...condition, observedGeneration: generation }),
  )
  return withoutUndefined({ ...status, observedGeneration: generation, conditions })
}

function hasEnded(status: FederatedRoundStatus | undefined): status is FederatedRoundStatus {
  return isConditionTrue(status?.conditions, 'Complete') || isConditionTrue(status?.conditions, 'Failed')
}

const PHASES = {
  [Phase.SURVEYING]: 'Surveying',
  [Phase.COLLECTING]: 'Training',
  [Phase.MERGING]: 'Merging',
  [Phase.EVALUATING]: 'Evaluating',
}

export function derivePhase(situation: Situation): string {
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
      return 'Waiting'
  }
}

/** Keeps the last known values of the fields that come from the hub. */
function keepHubFields(status: FederatedRoundStatus | undefined): Partial<FederatedRoundStatus> {
  if (!status) return {}
  const { conditions: _conditions, participants: _participants, waitingSince: _since, ...kept } = status
  return kept
}

function buildProgress(observed: Observation): Partial<FederatedRoundStatus> {
  if (observed.hub.kind !== 'known') return {}
  const { current, history, baseVersion, conflicts, trainedOn } = observed.hub.state
  const done = findLastDoneRound(observed)
  const reported = current ?? done
  const rounds = getRounds(observed.campaign.spec)
  return {
    round: reported?.round ?? 0,
    roundProgress: `${reported?.round ?? 0}/${rounds}`,
    ...(baseVersion > 0 ? { baseVersion } : {}),
    ...(reported ? buildRoundStatus(reported) : {}),
    ...buildMetricStatus(observed, done),
    ...buildVersionStatus(observed, observed.hub.state),
    ...buildResults(observed, observed.hub.state),
    ...buildEvaluatorsStatus(observed),
    ...buildComparisonStatus(observed),
    ...buildPrivacyStatus(observed),
    ...buildSurveyStatus(observed.hub.state.survey, observed.model?.data),
    ...buildDataStatus(observed.hub.state),
    ...(trainedOn && { trainedOn: trainedOn.groups }),
    history: buildHistory(current, history, getCampaignType(observed.campaign.spec)),
    rejections: observed.hub.state.rejections?.nodes,
    ...(conflicts.length > 0 && { refusedUpdates: conflicts.slice(0, MAX_HISTORY) }),
  }
}

/** The reported version never decreases: it stays in the status even if the hub has lost that version. */
function buildVersionStatus(observed: Observation, state: CampaignState): Partial<FederatedRoundStatus> {
  const { modelVersion = 'v0', publishedRound: reportedRound } = observed.campaign.status ?? {}
  const version = Math.max(state.publishedVersion, Number(modelVersion.slice(1)))
  if (version === 0) return {}
  const publishedRound = version === state.publishedVersion ? state.publishedRound : reportedRound
  return {
    modelVersion: `v${version}`,
    ...(publishedRound !== undefined && publishedRound > 0 && { publishedRound }),
  }
}

function buildDataStatus({ data }: CampaignState): Partial<FederatedRoundStatus> {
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

function buildRoundStatus(round: RoundState): Partial<FederatedRoundStatus> {
  const isOpen = round.phase === Phase.COLLECTING || round.phase === Phase.SURVEYING
  return {
    attempt: round.attempt,
    updates: { received: round.received, wanted: round.wanted, ...buildLateStatus(round) },
    updatesProgress: `${round.received}/${round.wanted}`,
    ...(isOpen && round.deadlineUnixMs > 0 ? { roundDeadline: formatTimestamp(round.deadlineUnixMs) } : {}),
  }
}

function buildMetricStatus(
  observed: Observation,
  done: RoundState | undefined,
): Partial<FederatedRoundStatus> {
  if (!done || observed.campaign.isRefit) return {}
  const { metrics, metricError, coverage } = findPublishedResult(observed) ?? done
  const { spec } = observed.campaign
  const wanted = [spec.until?.metric, 'accuracy', 'loss', ...listDeclaredMetrics(spec)].find(
    (name) => name !== undefined && getMetric({ metrics }, name) !== undefined,
  )
  if (wanted === undefined) return {}
  return {
    metric: formatMetricValue(metrics[wanted] ?? 0, metricError),
    metricName: wanted,
    ...withCoverageColumn(coverage),
  }
}

function buildHistory(
  current: RoundState | undefined,
  history: RoundState[],
  type: CampaignType,
): StatusRound[] {
  const finished = [...(current ? [current] : []), ...history].filter((round) => round.phase === Phase.DONE)
  const byRound = new Map(finished.map((round) => [round.round, round]))
  return [...byRound.values()]
    .sort((a, b) => b.round - a.round)
    .slice(0, MAX_HISTORY)
    .map((round) => toStatusRound(toRoundSummary(round, type)))
}

function buildLateStatus({ late }: RoundState): Pick<NonNullable<FederatedRoundStatus['updates']>, 'late'> {
  const { counted, dropped } = late ?? { counted: 0, dropped: 0 }
  return counted + dropped === 0 ? {} : { late: { counted, dropped } }
}

function withoutUndefined<T extends object>(value: { [K in keyof T]: T[K] | undefined }): T {
  return Object.fromEntries(Object.entries(value).filter(([, entry]) => entry !== undefined)) as T
}
