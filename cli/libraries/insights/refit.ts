// A refit repeats a completed campaign on nearly all samples, with the number of rounds that proved best. Pure.
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { getCampaignType, getRounds } from '#crds/federated-round/spec-access.ts'
import { REFIT_HOLDOUT } from '#federation/campaign-types.ts'

export const REFIT_SUFFIX = '-refit'

/** Returns why the campaign cannot be refitted and what to do instead, or undefined if it can be refitted. */
export function findRefitObstacle(spec: FederatedRoundSpec, isAutoencoder: boolean): string | undefined {
  const { publishes, usesReaders } = getCampaignType(spec)
  const { holdoutFraction } = spec.evaluation
  if (!publishes) return 'it trains no model; choose a campaign that does'
  if (spec.privacy)
    return 'it has spec.privacy, and a second campaign on the same samples would spend the budget twice; lower evaluation.holdoutFraction instead'
  if (!usesReaders) return 'its container trainer holds out samples itself; change that in the trainer'
  if (isAutoencoder)
    return 'its anomaly threshold is measured on the held-out samples; lower evaluation.holdoutFraction instead'
  if (holdoutFraction > REFIT_HOLDOUT) return undefined
  return `its evaluation.holdoutFraction is ${holdoutFraction}, so its model has already seen nearly all samples; use that model`
}

export function buildRefitSpec(
  { until, evaluators, publishAnyway: _once, ...spec }: FederatedRoundSpec,
  { best, publishedRound, round }: FederatedRoundStatus,
): FederatedRoundSpec {
  const rounds = best?.round ?? publishedRound ?? round ?? getRounds(spec)
  const { chooseRound: _chooseRound, ...scoring } = { profiles: [], ...evaluators }
  const { split, metrics } = spec.evaluation
  // The cast is safe: only a container trainer has custom metrics, and its campaigns cannot have a refit.
  const ofUntil = until?.metric as NonNullable<typeof metrics>[number] | undefined
  return {
    ...spec,
    rounds,
    suspend: false,
    evaluation: {
      ...spec.evaluation,
      holdoutFraction: REFIT_HOLDOUT,
      // With Groups, a node holds out at least one whole group, which may be much of its data. Use Tail instead.
      split: split === 'Groups' ? 'Tail' : split,
      // Keep measuring the early-stopping metric, so that users can compare the refit with the original campaign.
      ...(ofUntil && ofUntil !== 'loss' && { metrics: [...new Set([ofUntil, ...(metrics ?? [])])] }),
    },
    ...(evaluators && { evaluators: scoring }),
    // `mustImprove` needs the metric in `until`. A patience of `rounds` keeps `until` from stopping the refit early.
    ...(evaluators?.mustImprove && until && { until: { metric: until.metric, patience: rounds } }),
    publish: spec.publish === 'Never' ? 'Never' : 'OnCompletion',
  }
}
