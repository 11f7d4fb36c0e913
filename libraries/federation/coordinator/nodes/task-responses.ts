// The one round of an Evaluation or Statistics task. A response is stored as an evaluation and counts like an update.
import { validateColumnStatistics } from '#federation/statistics/response.ts'
import type { Assignment, EvaluationResult } from '#federation/wire/generated/tributary.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
import { memoize } from '#util/memoize.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import type { CheckedCampaignPlan } from '../plan/plan.ts'
import { getStatisticsRequest, parseStatisticsRequest, type Task } from '../plan/task.ts'
import { getTrainer, usesTrainer } from '../planned-trainer.ts'
import { withLimits } from '../plan/trainer-limits.ts'
import { validateEvaluation, validateSamples } from './validate-evaluation.ts'

const findRequest = memoize((task: Task) => {
  const json = getStatisticsRequest({ task })
  return json === undefined ? undefined : parseStatisticsRequest(json)
})

const indexZones = memoize(
  ({ participants }: CheckedCampaignPlan) => new Map(participants.map(({ node, zone }) => [node, zone])),
)

/** The zone is stored with the response, because the node may leave the plan before the round closes. */
export function findTaskZone(plan: CheckedCampaignPlan, node: string): string | undefined {
  return plan.task && indexZones(plan).get(node)
}

/** Returns an error message for an invalid evaluation, or for an invalid response to the plan's task. */
export function validateResponse(plan: CheckedCampaignPlan, result: EvaluationResult): string | undefined {
  const { task } = plan
  const trainer = getTrainer(plan)
  if (!task) return validateEvaluation(result, trainer)
  if (trainer) return explainEmpty(result) ?? validateEvaluation(result, trainer)
  const request = findRequest(task)
  const hasMetrics = Object.keys(result.metrics).length > 0
  // A node that is too small has still responded, so it must not keep the task below its quorum.
  const isWithheld = result.statistics?.withheld === 'TooFewSamples'
  if (!request) return hasMetrics || isWithheld ? validateEvaluation(result) : 'the evaluation has no metrics'
  if (hasMetrics) return 'the response has metrics; a Statistics task expects none'
  return validateSamples(result) ?? validateColumnStatistics(request, result.statistics)
}

/** A container trainer may respond with only statistics. */
function explainEmpty({ samples, metrics, statistics }: EvaluationResult): string | undefined {
  if (samples === 0) return "the trainer evaluated no samples, or fewer than a site's minCount"
  if (Object.keys({ ...metrics, ...statistics?.values, ...statistics?.ratios?.values }).length > 0)
    return undefined
  return 'the trainer reported none of the metrics in trainer.container.metrics; its log names those that it reported'
}

/** Like an update, a response is still accepted between two attempts. */
export function acceptsResponse(round: Round, node: string, { parametersDigest }: EvaluationResult): boolean {
  return !round.commit && round.wasAsked(node) && round.attempt.base.digest === parametersDigest
}

export function assignTask(campaign: Campaign, node: string): NonNullable<Assignment['kind']> {
  const { current, plan, start } = campaign
  if (!current) return { $case: 'idle', value: { reason: 'WaitingForRound' } }
  const reason = getIdleReason(campaign, current, node)
  if (reason !== undefined) return { $case: 'idle', value: { reason } }
  const shared = { round: current.number, deadlineUnixMs: campaign.getDeadline(current) }
  const request = getStatisticsRequest(plan)
  if (request !== undefined) return { $case: 'statistics', value: { ...shared, request } }
  const model = {
    graphs: start && toCompiledGraphs(start.graphs),
    parameters: current.attempt.base,
    deltas: [],
  }
  return {
    $case: 'evaluate',
    value: { ...shared, ...model, training: withLimits(plan.training.local, current.attempt) },
  }
}

function getIdleReason({ presence, plan }: Campaign, round: Round, node: string): string | undefined {
  if (round.commit) return 'RoundDone'
  if (round.attempt.pausedMs !== undefined) return 'RoundPaused'
  if (round.isShort()) return 'RoundShort'
  if (!round.isChosen(node)) return 'NotInThisRound'
  if (round.evaluations.has(node)) return 'ResponseAccepted'
  const isOutdated = presence.get(node).lacks.includes(usesTrainer(plan) ? 'trainers' : 'tasks')
  return round.getFailure(node) || isOutdated ? 'FailedInThisRound' : undefined
}
