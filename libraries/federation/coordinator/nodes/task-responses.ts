// The one round of an Evaluation or Statistics task. A response is stored as an evaluation and counts like an update.
import { validateColumnStatistics } from '#federation/statistics/response.ts'
import type { Assignment, EvaluationResult } from '#federation/wire/generated/tributary.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
import { memoize } from '#util/memoize.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import type { CheckedCampaignPlan } from '../plan/plan.ts'
import { getStatisticsRequest, parseStatisticsRequest } from '../plan/task.ts'
import { getTrainer } from '../planned-trainer.ts'
import { withLimits } from '../plan/trainer-limits.ts'
import { type RoundKind, idle } from './round-kind.ts'
import { validateEvaluation, validateSamples } from './validate-evaluation.ts'

const parseRequest = memoize((plan: CheckedCampaignPlan) =>
  parseStatisticsRequest(getStatisticsRequest(plan)),
)

const indexZones = memoize(
  ({ participants }: CheckedCampaignPlan) => new Map(participants.map(({ node, zone }) => [node, zone])),
)

const TASK_ROUND: Pick<RoundKind, 'accepts' | 'findZone'> = {
  // Like an update, a response is still accepted between two attempts.
  accepts: (round, node, { parametersDigest }) =>
    !round.commit && round.wasAsked(node) && round.attempt.base.digest === parametersDigest,
  // The zone is stored with the response, because the node may leave the plan before the round closes.
  findZone: (plan, node) => indexZones(plan).get(node),
}

export const EVALUATION_ROUND: RoundKind = {
  ...TASK_ROUND,
  assign: (campaign, node) =>
    assignTask(campaign, node, (shared, { attempt }) => ({
      $case: 'evaluate',
      value: {
        ...shared,
        graphs: campaign.start && toCompiledGraphs(campaign.start.graphs),
        parameters: attempt.base,
        deltas: [],
        training: withLimits({ ...campaign.plan.training.local, correctsScores: true }, attempt),
      },
    })),
  validate(plan, result) {
    const trainer = getTrainer(plan)
    if (trainer) return explainEmpty(result) ?? validateEvaluation(result, trainer)
    // A node that is too small has still responded, so it must not keep the task below its quorum.
    const isWithheld = result.statistics?.withheld === 'TooFewSamples'
    return hasMetrics(result) || isWithheld ? validateEvaluation(result) : 'the evaluation has no metrics'
  },
}

export const STATISTICS_ROUND: RoundKind = {
  ...TASK_ROUND,
  assign: (campaign, node) =>
    assignTask(campaign, node, (shared) => ({
      $case: 'statistics',
      value: { ...shared, request: getStatisticsRequest(campaign.plan) },
    })),
  validate(plan, result) {
    if (hasMetrics(result)) return 'the response has metrics; a Statistics task expects none'
    return validateSamples(result) ?? validateColumnStatistics(parseRequest(plan), result.statistics)
  },
}

const hasMetrics = ({ metrics }: EvaluationResult): boolean => Object.keys(metrics).length > 0

/** A container trainer may respond with only statistics. */
function explainEmpty({ samples, metrics, statistics }: EvaluationResult): string | undefined {
  if (samples === 0) return "the trainer evaluated no samples, or fewer than a site's minCount"
  if (Object.keys({ ...metrics, ...statistics?.values, ...statistics?.ratios?.values }).length > 0)
    return undefined
  return 'the trainer reported none of the metrics in trainer.container.metrics; its log names those that it reported'
}

function assignTask(
  campaign: Campaign,
  node: string,
  describe: (shared: { round: number; deadlineUnixMs: number }, round: Round) => Assignment['kind'],
): Assignment {
  const { current } = campaign
  if (!current) return idle('WaitingForRound')
  const reason = getIdleReason(current, node)
  if (reason !== undefined) return idle(reason)
  return { kind: describe({ round: current.number, deadlineUnixMs: campaign.getDeadline(current) }, current) }
}

function getIdleReason(round: Round, node: string): string | undefined {
  if (round.commit) return 'RoundDone'
  if (round.attempt.pausedMs !== undefined) return 'RoundPaused'
  if (round.isShort()) return 'RoundShort'
  if (!round.isChosen(node)) return 'NotInThisRound'
  if (round.evaluations.has(node)) return 'ResponseAccepted'
  return round.getFailure(node) ? 'FailedInThisRound' : undefined
}
