// The metrics of a FederatedRound. Pure.
import { findCondition } from '#crds/common/find-condition.ts'
import type { EvaluatorScores } from '#crds/federated-round/evaluators.ts'
import { isPauseReason } from '#crds/federated-round/participants.ts'
import { getRounds } from '#crds/federated-round/spec-access.ts'
import { omit, toColumns } from '#crds/round-summary/rules.ts'
import type { StatusRound } from '#crds/round-summary/stored.ts'
import type { FederatedRoundResource } from '../runtime/custom-resources.ts'
import { hasEnded } from '../runtime/views.ts'
import type { ObjectSample } from './gauges.ts'
import { findTopReasons, getReadyReason, toUnixSeconds } from './labels.ts'
import type { Priority } from './select.ts'

/** The longest time for which an alert reports a past event. */
export const MAX_ALERT_WINDOW_SECONDS = 86_400

export function listCampaignSamples(campaign: FederatedRoundResource): ObjectSample[] {
  const { spec, status: { phase = 'Pending', round = 0, updates, participants = [] } = {} } = campaign
  const { nextStart, excluded = {} } = campaign.status ?? {}
  const reason = getReadyReason(campaign)
  const problems = findTopReasons(participants.map((node) => [node.reason, 1]))
  return [
    ['tributary_campaign_info', 1, { phase, reason, model: spec.modelRef?.name ?? '' }],
    ['tributary_campaign_round', round],
    ['tributary_campaign_rounds', getRounds(spec)],
    ['tributary_campaign_updates', updates?.received, { state: 'received' }],
    ['tributary_campaign_updates', updates?.wanted, { state: 'wanted' }],
    ['tributary_campaign_last_progress_timestamp_seconds', findLastProgress(campaign)],
    ['tributary_campaign_deadline_seconds', getRoundSeconds(campaign)],
    ['tributary_campaign_failure_timestamp_seconds', findFailureTime(campaign), { reason }],
    [
      'tributary_campaign_next_start_timestamp_seconds',
      nextStart === undefined ? undefined : toUnixSeconds(nextStart),
    ],
    ...Object.entries(excluded).map(([reason, count]): ObjectSample => [
      'tributary_campaign_excluded_nodes',
      count,
      { reason },
    ]),
    ...problems.map(([reason, count]): ObjectSample => [
      'tributary_campaign_problem_nodes',
      count,
      { reason },
    ]),
  ]
}

export function listResultSamples({ status }: FederatedRoundResource): ObjectSample[] {
  const round: Partial<StatusRound> = status?.history?.[0] ?? {}
  const results = toColumns<StatusRound, number | undefined>(round, {
    trainingLoss: true,
    metrics: round.metrics ?? {},
    ...omit('These have their own gauges.', 'metricError', 'coverage', 'evaluators'),
    ...omit('Other gauges report the progress.', 'round', 'updates', 'wanted', 'completedAt'),
    ...omit('These do not measure a model.', 'samples', 'evaluations', 'late', 'cutOff', 'clipping'),
    ...omit('Their names can equal those of metrics.', 'trainingMetrics', 'receivedMetrics'),
  })
  return [
    ...Object.entries(results).map(([metric, value]): ObjectSample => [
      'tributary_campaign_metric',
      value,
      { metric },
    ]),
    ['tributary_campaign_metric_noise', round.metricError],
    ['tributary_campaign_metric_nodes', round.coverage?.nodes, { state: 'covered' }],
    ['tributary_campaign_metric_nodes', round.coverage?.eligible, { state: 'eligible' }],
    ...(round.evaluators ? listEvaluatorSamples(round.evaluators) : []),
  ]
}

function listEvaluatorSamples({ metrics, nodes, expected }: EvaluatorScores): ObjectSample[] {
  return [
    ...Object.entries(metrics).map(([metric, value]): ObjectSample => [
      'tributary_campaign_evaluator_metric',
      value,
      { metric },
    ]),
    ['tributary_campaign_evaluators', nodes, { state: 'scored' }],
    ['tributary_campaign_evaluators', expected, { state: 'expected' }],
  ]
}

export function getCampaignPriority(campaign: FederatedRoundResource, nowSeconds: number): Priority {
  const failedAt = findFailureTime(campaign)
  if (failedAt !== undefined) return nowSeconds - failedAt < MAX_ALERT_WINDOW_SECONDS ? 'problem' : 'idle'
  const progressAt = findLastProgress(campaign)
  if (progressAt === undefined) return 'idle'
  return nowSeconds - progressAt > getRoundSeconds(campaign) ? 'problem' : 'active'
}

/** The longest time for which a healthy round waits for its nodes. */
function getRoundSeconds({ spec }: FederatedRoundResource): number {
  return spec.completion.deadlineSeconds + spec.evaluation.deadlineSeconds
}

export function findFailureTime(campaign: FederatedRoundResource): number | undefined {
  const failed = findCondition(campaign, 'Failed')
  return failed?.status === 'True' ? toUnixSeconds(failed.lastTransitionTime) : undefined
}

/**
 * Undefined if no progress is expected. A suspension or an outage of the hub must not count once it has ended. One of
 * Progressing and Reconciling then becomes True, depending on whether the campaign runs or waits. After a pause,
 * which leaves Reconciling True, a wait for nodes starts at waitingSince.
 */
function findLastProgress(campaign: FederatedRoundResource): number | undefined {
  const { metadata, spec, status: { conditions = [], history = [], waitingSince } = {} } = campaign
  const reason = getReadyReason(campaign)
  const isSuspended = spec.suspend || reason === 'Suspended' || isPauseReason(reason)
  if (hasEnded(campaign) || isSuspended || metadata.deletionTimestamp !== undefined) return undefined
  const changes = conditions
    .filter(({ type, status }) => status === 'True' && ['Progressing', 'Reconciling'].includes(type))
    .map(({ lastTransitionTime }) => lastTransitionTime)
  const times = [metadata.creationTimestamp, history[0]?.completedAt, waitingSince, ...changes]
  return Math.max(...times.map(toUnixSeconds))
}
