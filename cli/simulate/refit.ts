// Supports `simulate --refit`: checks that the campaigns can be refitted, and formats the results of the refits.
import { findCondition } from '#crds/common/find-condition.ts'
import { publishesModel } from '#crds/federated-round/spec-access.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { REFIT_HOLDOUT } from '#federation/campaign-types.ts'
import { isBetter } from '#federation/metrics/settings.ts'
import { chooseMetric } from '#insights/verdict/from-campaign.ts'
import { findRefitObstacle } from '#insights/refit.ts'
import { findCampaignModel } from '#local/folder/campaign-model.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import type { RunResult } from '#simulation/engine/engine.ts'
import type { SimulationInput } from '#simulation/input.ts'
import { countOf } from '#util/text/count.ts'
import { formatPercent } from '#util/text/percent.ts'
import { formatScores } from '../output/scores.ts'
import { formatProblems } from './summary.ts'

/** Throws InvalidFolderError if a campaign cannot have a refit, so that `--refit` fails before the simulation runs. */
export function validateRefits({ campaign }: SimulationInput): void {
  const training = campaign.rounds.filter(({ spec }) => publishesModel(spec))
  const errors = (training.length > 0 ? training : campaign.rounds).flatMap((round) => {
    const isAutoencoder = findCampaignModel(campaign, round)?.spec.outputs?.[0]?.reconstruct ?? false
    const obstacle = findRefitObstacle(round.spec, isAutoencoder)
    return obstacle === undefined
      ? []
      : `--refit: ${round.metadata.name} cannot have a refit, because ${obstacle}`
  })
  if (errors.length > 0) throw new InvalidFolderError(errors)
}

/** The refit's own held-out samples are too few for a score, so none is shown. */
export function formatRefit({ name, final: first, refit }: RunResult): string[] {
  if (!refit) return []
  const { final, round } = refit
  const tested = Object.entries({ 'first campaign': first?.test, refit: final?.test }).flatMap(
    ([label, metrics]) => (metrics ? `  test set, ${label}: ${formatScores(metrics)}` : []),
  )
  const cause = findCondition(round, 'Improved')?.message ?? 'it failed'
  const result = final?.model
    ? `It trained ${countOf(final.round, 'round')} on ${formatPercent(1 - REFIT_HOLDOUT, 0)} of each node's samples. The verdict and the held-out metrics are the first campaign's.`
    : `The model is that of the first campaign, because the refit published none: ${cause}`
  return [
    `\nRefit of ${name}:`,
    `  ${result}`,
    ...(final?.model && tested.length === 0 ? ['  Only a test set could score the refit.'] : tested),
    ...(final?.model ? warnOfLoss(round.spec, first?.test, final.test) : []),
    ...formatProblems(refit),
  ]
}

type Metrics = Readonly<Record<string, number>>

function warnOfLoss(spec: FederatedRoundSpec, first: Metrics = {}, refit: Metrics = {}): string[] {
  const metric = chooseMetric(spec, Object.keys(refit)) ?? ''
  return isBetter(metric, first[metric] ?? NaN, refit[metric] ?? NaN)
    ? [`  note: the refit has a worse ${metric} on the test set; to save the first model, omit --refit`]
    : []
}
