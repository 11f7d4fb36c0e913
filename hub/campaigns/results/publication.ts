// Describes the model version that a finished round becomes.
import { LOCAL_PARAMETERS } from '#federation/artifact/untrained.ts'
import { getPlanType, REFIT_HOLDOUT } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { storesClassWeights } from '#federation/coordinator/campaign/training-settings.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { type Published, findDeltaChain } from '#federation/coordinator/merging/delta-base.ts'
import { parseTransfer } from '#federation/coordinator/plan/plan.ts'
import { isPrivate } from '#federation/coordinator/plan/protection.ts'
import type { FinishedRound } from '#federation/coordinator/store/results.ts'
import { decodeDetails, findFinishedRound } from '#federation/coordinator/summary/finished-rounds.ts'
import { toMechanism } from '#federation/privacy/settings-from-spec.ts'
import { getUnit } from '#federation/privacy/unit.ts'
import type { Spending } from '../../models/lineage-privacy.ts'
import type { Publication } from '../../models/version-publisher.ts'
import { explainNoFormEvaluation } from './form-results.ts'

/** Throws unless the round is one of the retained finished rounds, the best round or the last finite one. */
export function buildPublication(campaign: Campaign, number: number, published: Published): Publication {
  const { uid, start, plan, rounds } = campaign
  const type = getPlanType(plan)
  if (!type.publishes)
    throw new RequestError('invalid', 'NothingToPublish', `campaign ${uid} does not train a model`)
  if (!start) throw new RequestError('missing', 'CampaignUnknown', `campaign ${uid} has not started`)
  const finished = findFinishedRound(campaign, number)
  if (!finished)
    throw new RequestError('conflict', 'RoundNotDone', `round ${number} of campaign ${uid} is not done`)
  if (rounds.get(number)?.closed?.results?.divergence)
    throw new RequestError('conflict', 'ModelNotFinite', `the model of round ${number} is not finite`)
  const { parameters, summary, participants, samples } = finished
  return {
    type: type.name,
    campaign: uid,
    round: number,
    baseVersion: start.baseVersion,
    baseDigest: start.baseDigest,
    modelDigest: start.model?.digest ?? start.baseDigest,
    compilationDigest: start.graphs.manifest.digest,
    parametersDigest: parameters.digest,
    // A deleted round has no quantized deltas left, so agents get a lossless delta or the whole file.
    rounding: findDeltaChain(campaign, { result: rounds.get(number)?.result }, published),
    anomalyThreshold: decodeDetails(summary)?.anomalyThreshold,
    classWeights: findMeasuredWeights(plan, finished),
    reading: plan.reading,
    nestsWeights: plan.storesWeightsByDefault,
    formResults: getFormResults(plan, finished),
    checks: start.checks,
    ...(start.localRanges.length > 0 && { untrained: [LOCAL_PARAMETERS] }),
    metrics: summary.metrics,
    coverage: summary.coverage,
    participants,
    samples: isPrivate(plan) ? 0 : samples,
    spending: findSpending(campaign, finished),
  }
}

/** Returns the round's measured class weights: [] if it has none, and undefined if the campaign stores none. */
export function findMeasuredWeights(
  plan: Campaign['plan'],
  { summary }: FinishedRound,
): number[] | undefined {
  const { holdoutFraction } = plan.training.local
  if (!storesClassWeights(plan)) return undefined
  // A refit (a rerun that trains on 99 % of the samples) holds out too few samples to measure class weights: they may
  // all come from one incident.
  return holdoutFraction > REFIT_HOLDOUT ? (decodeDetails(summary)?.classWeights ?? []) : []
}

function getFormResults(plan: Campaign['plan'], { form }: FinishedRound): Publication['formResults'] {
  return form ?? { note: explainNoFormEvaluation(plan) ?? "see the campaign's warnings" }
}

/** Counts every finished round, not only those up to the published one: BestRound has compared them all. */
function findSpending({ plan, rounds }: Campaign, published: FinishedRound): Spending | undefined {
  const guarantee = parseTransfer(plan.training).protection?.guarantee
  if (!guarantee) return undefined
  const finished = [...rounds.values()].flatMap(({ number, closed }) => (closed ? number : []))
  const { dataset, delta } = guarantee
  const paid = { mechanism: toMechanism(guarantee), rounds: Math.max(published.round, ...finished) }
  const { groupBy } = getUnit(guarantee)
  return { dataset, groupBy, delta, ...paid, metricError: published.summary.metricError }
}
