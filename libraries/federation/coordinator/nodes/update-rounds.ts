// The rounds of a campaign that trains: nodes upload updates, and then evaluate the merged model.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Assignment } from '#federation/wire/generated/tributary.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import type { Survey } from '../campaign/survey.ts'
import {
  findScoredBase,
  getLocalTraining,
  describeTraining,
  getKeptParameters,
} from '../campaign/training-settings.ts'
import {
  isAheadOfController,
  findTrainingRound,
  findRetainedUpdateRound,
  hasContributed,
  placeUpdate,
} from '../placement.ts'
import { withLimits } from '../plan/trainer-limits.ts'
import { getTrainer } from '../planned-trainer.ts'
import type { StartRecord } from '../store/records.ts'
import { type RoundKind, idle } from './round-kind.ts'
import { validateEvaluation } from './validate-evaluation.ts'

export const UPDATE_ROUND: RoundKind = {
  assign,
  validate: (plan, result) => validateEvaluation(result, getTrainer(plan)),
  accepts: ({ result, closed }, node, { parametersDigest }) =>
    !closed && result?.parameters.digest === parametersDigest && result.evaluators.includes(node),
}

function assign(campaign: Campaign, node: string): Assignment {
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
    training: getLocalTraining(campaign, current),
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
  return assignOpenRound(campaign, current, start, node)
}

function assignOpenRound(campaign: Campaign, current: Round, start: StartRecord, node: string): Assignment {
  if (!current.closed && current.awaitsEvaluation(node)) return assignEvaluation(campaign, current, start)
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

/** A node evaluates once its update is merged. If it cannot be interrupted for that, it waits. */
function mustStayFree({ plan, lateRule, counted }: Campaign, current: Round, node: string): boolean {
  if (lateRule?.bufferSize === undefined || getPlanType(plan).isInterruptible) return false
  for (let ahead = 0; ahead <= lateRule.maxStaleness; ahead++)
    if (counted.get(current.number + ahead).has(node)) return true
  return false
}

function assignTraining(campaign: Campaign, round: Round, start: StartRecord, node: string): Assignment {
  return { kind: { $case: 'train', value: describeTraining(campaign, round, start, node) } }
}

function assignEvaluation(campaign: Campaign, round: Round, start: StartRecord): Assignment {
  const value = {
    round: round.number,
    graphs: toCompiledGraphs(start.graphs),
    parameters: round.result?.parameters,
    training: withLimits(
      getLocalTraining(campaign, round),
      round.attempt,
      campaign.plan.evaluationDeadlineSeconds,
    ),
    deadlineUnixMs: round.result?.evaluationDeadlineMs ?? 0,
    deltas: round.result?.deltas ?? [],
    ranges: round.result?.ranges,
    base: findScoredBase(campaign, start),
    published: round.attempt.published,
    ...getKeptParameters(campaign, start),
  }
  return { kind: { $case: 'evaluate', value } }
}
