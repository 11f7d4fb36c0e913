// Computes a training pod's assignment as a pure function of the campaign. A changed assignment is resent.
import type { Assignment } from '#federation/wire/generated/tributary.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import type { Survey } from '../campaign/survey.ts'
import { describeTraining, getKeptParameters, getLocalTraining } from '../campaign/training-settings.ts'
import { assignMasking } from '../groups/tasks.ts'
import {
  hasContributed,
  isAheadOfController,
  findRetainedUpdateRound,
  findLostUpdates,
  placeUpdate,
  getSettledRound,
  findTrainingRound,
} from '../placement.ts'
import { withLimits } from '../plan/trainer-limits.ts'
import { usesTrainer } from '../planned-trainer.ts'
import type { StartRecord } from '../store/records.ts'
import { confirmProtection } from './protected-pods.ts'
import { assignTask } from './task-responses.ts'

export function computeAssignment(campaign: Campaign, node: string): Assignment {
  const { kind } = assignWork(campaign, node)
  // Do not ask for lost updates while the pod trains a new one: a round merges only one update per node.
  const rounds = kind?.$case === 'train' || kind?.$case === 'finished' ? [] : findLostUpdates(campaign, node)
  return {
    kind,
    settledRound: getSettledRound(campaign),
    ...confirmProtection(campaign.plan),
    ...assignMasking(campaign, node),
    ...(rounds.length > 0 && { wanted: { rounds } }),
  }
}

/** For a pod whose privacy settings are not the campaign's. */
export function withholdWork({ plan }: Campaign): Assignment {
  return plan.finished
    ? { kind: { $case: 'finished', value: { reason: plan.finishedReason } } }
    : idle('FailedInThisRound')
}

function assignWork(campaign: Campaign, node: string): Assignment {
  const { plan, failure } = campaign
  if (plan.finished) return { kind: { $case: 'finished', value: { reason: plan.finishedReason } } }
  if (failure) return idle(failure.reason)
  if (plan.task) return { kind: assignTask(campaign, node) }
  if (campaign.survey && !campaign.start) return assignSurvey(campaign, campaign.survey, node)
  const route = campaign.presence.getRoute(node)
  if (route.to === 'here') return assignRound(campaign, node)
  if (route.to === 'nowhere' || isAheadOfController(campaign, node)) return idle('WaitingForController')
  return { kind: { $case: 'parent', value: route.parent } }
}

/** The hub surveys the nodes directly. The nodes switch to their edge controllers when training starts. */
function assignSurvey(campaign: Campaign, survey: Survey, node: string): Assignment {
  const { current } = campaign
  if (!current?.isChosen(node) || current.isShort()) return idle('WaitingForRound')
  if (current.attempt.pausedMs !== undefined) return idle('RoundPaused')
  if (survey.has(node) || current.getFailure(node)) return idle('CompilingTraining')
  const value = {
    round: current.number,
    training: getLocalTraining(campaign, current, node),
    minimumSamples: survey.plan.minimumSamples,
    columns: survey.plan.columns,
    labels: survey.plan.labels,
    deadlineUnixMs: campaign.getDeadline(current),
  }
  return { kind: { $case: 'survey', value } }
}

function assignRound(campaign: Campaign, node: string): Assignment {
  const { start, current } = campaign
  if (!start) return idle('CompilingTraining')
  if (!current) return idle('WaitingForRound')
  if (usesTrainer(campaign.plan) && campaign.presence.get(node).lacks.includes('trainers'))
    return idle('FailedInThisRound')
  return assignOpenRound(campaign, current, start, node)
}

function assignOpenRound(campaign: Campaign, current: Round, start: StartRecord, node: string): Assignment {
  if (!current.closed && current.awaitsEvaluation(node))
    return assignEvaluation(campaign, current, start, node)
  const round = findTrainingRound(campaign, node) ?? findRetainedUpdateRound(campaign, node)
  // This comes first, because a pod keeps working during a pause.
  if (!round && current.isCutOff(node)) return idle('CutOff')
  if (current.attempt.pausedMs !== undefined) return idle('RoundPaused')
  if (round) return assignTraining(campaign, round, start, node)
  const reason = getIdleReason(campaign, current, node)
  return reason === undefined ? assignTraining(campaign, current, start, node) : idle(reason)
}

function getIdleReason(campaign: Campaign, current: Round, node: string): string | undefined {
  if (current.closed) return 'RoundDone'
  if (current.result) return 'EvaluationNotWanted'
  if (current.commit) return 'RoundMerging'
  if (current.isShort()) return 'RoundShort'
  if (!current.isChosen(node)) return 'NotInThisRound'
  if (hasContributed(campaign, current, node) || mustStayFree(campaign, current, node))
    return 'UpdateAccepted'
  if (current.getFailure(node)) return 'FailedInThisRound'
  return 'round' in placeUpdate(campaign, current, node) ? undefined : 'NoRoomForUpdate'
}

/** A node evaluates once its update is merged. A container trainer cannot be interrupted for that, so it waits. */
function mustStayFree({ plan, lateRule, counted }: Campaign, current: Round, node: string): boolean {
  if (lateRule?.bufferSize === undefined || !usesTrainer(plan)) return false
  for (let ahead = 0; ahead <= lateRule.maxStaleness; ahead++)
    if (counted.get(current.number + ahead).has(node)) return true
  return false
}

function assignTraining(campaign: Campaign, round: Round, start: StartRecord, node: string): Assignment {
  return { kind: { $case: 'train', value: describeTraining(campaign, round, start, node) } }
}

function assignEvaluation(campaign: Campaign, round: Round, start: StartRecord, node: string): Assignment {
  const value = {
    round: round.number,
    graphs: toCompiledGraphs(start.graphs),
    parameters: round.result?.parameters,
    training: withLimits(
      getLocalTraining(campaign, round, node),
      round.attempt,
      campaign.plan.evaluationDeadlineSeconds,
    ),
    deadlineUnixMs: round.result?.evaluationDeadlineMs ?? 0,
    deltas: round.result?.deltas ?? [],
    ranges: round.result?.ranges,
    ...getKeptParameters(campaign, start),
  }
  return { kind: { $case: 'evaluate', value } }
}

function idle(reason: string): Assignment {
  return { kind: { $case: 'idle', value: { reason } } }
}
