// Builds status.comparison, and the warning that a result is withheld. Pure.
import type { ComparisonStatus } from '#crds/federated-round/comparison.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { Problem } from '#crds/problems/problems.ts'
import { toStatusMetrics } from '#crds/round-summary/rounding.ts'
import type { LeftOutReason } from '#federation/metrics/worsening.ts'
import type { Comparison } from '#federation/wire/generated/tributary.ts'
import { countOf } from '#util/text/count.ts'
import { truncate } from '#util/text/shorten.ts'
import { findLastDoneRound, findWithheld } from '../progress.ts'
import { judgeHeldOut } from '../scores.ts'
import type { Observation } from '../types.ts'
import { findShownRound } from './evaluators.ts'

const LEFT_OUT: Readonly<Record<string, string>> = {
  NoSamples: 'no held-out samples',
  NoBaseScore:
    'no score of the base version (sites, container trainers and older pods score it only in round 1, and never for trees; other pods log the cause)',
  DataChanged: 'held-out samples that have changed since the base version was scored',
  TrainedOn: 'held-out samples that earlier campaigns trained on',
  TooFewSamples: 'fewer samples than survey.minSamples in all',
  ExtremeLoss: 'over 100 times the usual loss, as from an error code in a held-out row',
} satisfies Record<LeftOutReason, string>

const ONLY_BASELINE =
  'earlier campaigns trained on these samples, so the result counts as worse only if it is also no better than the baseline'

export function buildComparisonStatus(observed: Observation): { comparison?: ComparisonStatus } {
  const { spec } = observed.campaign
  const shown = findShownRound(observed)
  if (!shown || !getCampaignType(spec).publishes) return {}
  const { round, comparison } = shown
  const obstacle = findObstacle(observed, comparison)
  if (obstacle !== undefined || !comparison)
    return { comparison: { round, nodes: 0, message: truncate(`no comparison exists: ${obstacle}`, 512) } }
  const { nodes, samples, metrics, base, wasTrainedOn, published } = comparison
  const notes = [
    ...(wasTrainedOn ? [ONLY_BASELINE] : []),
    ...listLeftOut(comparison).map((text) => `left out ${text}`),
    ...(published && published.nodes < nodes
      ? [`only ${published.nodes} of these nodes also evaluated the published round`]
      : []),
  ]
  const worse = judgeHeldOut(spec, shown)
  return {
    comparison: {
      round,
      nodes,
      ...(samples > 0 && { samples }),
      metrics: toStatusMetrics(metrics),
      base: toStatusMetrics(base),
      ...(worse && { worseMetric: worse.metric }),
      ...(notes.length > 0 && { message: truncate(notes.join('; '), 512) }),
    },
  }
}

function findObstacle(
  { campaign, firstCampaign }: Observation,
  comparison: Comparison | undefined,
): string | undefined {
  if (campaign.isRefit)
    return `a refit holds out too few samples, so it is judged by its first campaign${firstCampaign ? `, ${firstCampaign.name}` : ', which is not in this namespace'}`
  if (campaign.spec.privacy?.guarantee) return 'under privacy.guarantee, it would cost epsilon'
  if (!comparison) return 'an older hub closed the round'
  if (comparison.nodes === 0) return listLeftOut(comparison).join('; ') || 'no node evaluated the round'
  if (comparison.wasTrainedOn && Object.keys(comparison.baseline).length === 0)
    return 'earlier campaigns trained on the held-out samples'
  return Object.keys(comparison.metrics).length === 0
    ? 'the nodes report neither loss nor accuracy'
    : undefined
}

function listLeftOut({ leftOut }: Comparison): string[] {
  return Object.entries(leftOut)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([reason, count]) => `${countOf(count, 'node')} with ${LEFT_OUT[reason] ?? reason}`)
}

/** With EveryRound, each round is a result. */
export function checkImproved(observed: Observation, isComplete: boolean): Problem | undefined {
  const done = findLastDoneRound(observed)
  const isResult = isComplete || observed.campaign.spec.publish === 'EveryRound'
  return isResult && done ? findWithheld(observed, done) : undefined
}
