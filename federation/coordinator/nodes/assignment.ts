// Computes a training pod's current assignment as a pure function of the campaign. It is resent whenever it changes.
import { isRounded } from '#federation/tensors/configuration.ts'
import type {
  Assignment,
  CompiledGraphs,
  LocalTraining,
  TrainAssignment,
} from '#federation/wire/generated/tributary.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import type { Survey } from '../campaign/survey.ts'
import {
  hasPart,
  isAheadOfController,
  keptUpdate,
  lostUpdates,
  placeOf,
  settledRoundOf,
  unfinishedTraining,
} from '../placement.ts'
import type { CheckedCampaignPlan } from '../plan/plans.ts'
import type { StartRecord } from '../store/records.ts'

export function assignmentFor(campaign: Campaign, node: string): Assignment {
  const { kind } = workFor(campaign, node)
  // A training pod sends its new update first. Lost updates can wait, because a node counts once per round.
  const rounds = kind?.$case === 'train' || kind?.$case === 'finished' ? [] : lostUpdates(campaign, node)
  return { kind, settledRound: settledRoundOf(campaign), ...(rounds.length > 0 && { wanted: { rounds } }) }
}

function workFor(campaign: Campaign, node: string): Assignment {
  const { plan, failure } = campaign
  if (plan.finished) return { kind: { $case: 'finished', value: { reason: plan.finishedReason } } }
  if (failure) return idle(failure.reason)
  if (campaign.survey && !campaign.start) return surveyFor(campaign, campaign.survey, node)
  const belonging = campaign.presence.whereabouts(node)
  if (belonging.to === 'here') return roundFor(campaign, node)
  if (belonging.to === 'nobody' || isAheadOfController(campaign, node)) return idle('WaitingForController')
  return { kind: { $case: 'parent', value: belonging.parent } }
}

/** The hub surveys nodes directly. They move to their edge controllers when training starts. */
function surveyFor(campaign: Campaign, survey: Survey, node: string): Assignment {
  const { current, plan } = campaign
  if (!current?.isChosen(node) || current.isShort()) return idle('WaitingForRound')
  if (current.attempt.pausedMs !== undefined) return idle('RoundPaused')
  if (survey.has(node) || current.failureOf(node)) return idle('CompilingTraining')
  const value = {
    round: current.number,
    training: trainingOf(plan, current),
    minimumSamples: survey.plan.minimumSamples,
    columns: survey.plan.columns,
    deadlineUnixMs: campaign.deadlineOf(current),
  }
  return { kind: { $case: 'survey', value } }
}

function roundFor(campaign: Campaign, node: string): Assignment {
  const { start, current } = campaign
  if (!start) return idle('CompilingTraining')
  if (!current) return idle('WaitingForRound')
  if (!current.closed && current.lacksEvaluationOf(node)) return evaluationFor(campaign, current, start)
  if (current.attempt.pausedMs !== undefined) return idle('RoundPaused')
  const round = unfinishedTraining(campaign, node) ?? keptUpdate(campaign, node)
  if (round) return trainingFor(campaign, round, start)
  const reason = reasonNotToTrain(campaign, current, node)
  return reason === undefined ? trainingFor(campaign, current, start) : idle(reason)
}

function reasonNotToTrain(campaign: Campaign, current: Round, node: string): string | undefined {
  if (current.closed) return 'RoundDone'
  if (current.result) return 'EvaluationNotWanted'
  if (current.commit) return 'RoundMerging'
  if (current.isShort()) return 'RoundShort'
  if (!current.isChosen(node)) return 'NotInThisRound'
  if (hasPart(campaign, current, node)) return 'UpdateAccepted'
  if (current.failureOf(node)) return 'FailedInThisRound'
  return 'round' in placeOf(campaign, current, node) ? undefined : 'NoRoomForUpdate'
}

function trainingFor(campaign: Campaign, round: Round, start: StartRecord): Assignment {
  const value = {
    round: round.number,
    graphs: graphsOf(start),
    parameters: round.attempt.base,
    training: trainingOf(campaign.plan, round),
    deadlineUnixMs: campaign.deadlineOf(round),
    serverControl: campaign.strategy.sections.includes('control')
      ? round.attempt.state['control']
      : undefined,
    measureInitialLoss: campaign.strategy.needsInitialLoss,
    transfer: campaign.plan.training.transfer,
    deltas: round.attempt.deltas ?? campaign.rounds.get(round.number - 1)?.result?.deltas ?? [],
    ...keptParameters(campaign, start),
  }
  return { kind: { $case: 'train', value } }
}

function evaluationFor(campaign: Campaign, round: Round, start: StartRecord): Assignment {
  const value = {
    round: round.number,
    graphs: graphsOf(start),
    parameters: round.result?.parameters,
    training: trainingOf(campaign.plan, round),
    deadlineUnixMs: round.result?.evaluationDeadlineMs ?? 0,
    deltas: round.result?.deltas ?? [],
    ...keptParameters(campaign, start),
  }
  return { kind: { $case: 'evaluate', value } }
}

/** With quantized downloads, pods keep the initial parameters as the base of the last round's delta. */
function keptParameters(
  { download }: Campaign,
  { parameters }: StartRecord,
): Pick<TrainAssignment, 'keptParameters'> {
  return isRounded(download) ? { keptParameters: parameters.digest } : {}
}

function graphsOf(start: StartRecord): CompiledGraphs {
  return { ...start.graphs }
}

/** Uses the scheduled learning rate that was fixed when the round opened. */
function trainingOf(plan: CheckedCampaignPlan, { attempt: { learningRate } }: Round): LocalTraining {
  return { ...plan.training.local, learningRate }
}

function idle(reason: string): Assignment {
  return { kind: { $case: 'idle', value: { reason } } }
}
