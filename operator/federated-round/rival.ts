// Compares a result with the version that it would replace, if that is not the base version. Where the nodes have not
// scored it as they serve it, the scores that it was published with stand in. Pure.
import type { Problem } from '#crds/problems/problems.ts'
import type { CampaignState, EvaluationSummary } from '#federation/wire/generated/tributary.ts'
import { findNewerVersion } from '../runtime/newer-version.ts'
import { describeWorse, judgeHeldOut } from './scores.ts'
import type { Observation } from './types.ts'

/** With EveryRound, a round replaces an earlier one of its own campaign, which may be far better than the base version. */
export function findRelapse(
  { campaign, model }: Pick<Observation, 'campaign' | 'model'>,
  { round, metrics, comparison }: EvaluationSummary,
  { publishedRound, publishedVersion: version }: CampaignState,
): Problem | undefined {
  if (!comparison || publishedRound === 0) return undefined
  const { published, nodes } = comparison
  // Sites and container trainers do not evaluate the published round again.
  const base = model?.lineage?.versions.find((each) => each.version === version)?.metrics ?? {}
  const compared = published && 2 * published.nodes >= nodes ? published : { ...comparison, metrics, base }
  const found = judgeHeldOut(campaign.spec, { comparison: compared })
  return found && describeWorse(round, found, { name: `round ${publishedRound}`, version })
}

export function findRivalObjection(
  { campaign, model }: Pick<Observation, 'campaign' | 'model'>,
  { round, comparison }: EvaluationSummary,
  baseVersion: number,
): Problem | undefined {
  const version =
    findNewerVersion(model?.lineage, campaign.uid, baseVersion) ??
    (dropsPersonalModels({ campaign, model }, baseVersion) ? baseVersion : undefined)
  const rival = model?.lineage?.versions.find((each) => each.version === version)
  // A refit holds out too few samples for a comparison.
  if (!rival || !comparison || campaign.isRefit) return undefined
  // The other campaign may have had another loss function, or class weights.
  const { loss: _loss, ...base } = rival.metrics
  const found = judgeHeldOut(campaign.spec, { comparison: { ...comparison, base } })
  return found && describeWorse(round, found, { name: `version ${rival.version}`, version: rival.version })
}

/** The base version's file may have untrained layers, which a campaign without personalization does not replace. */
function dropsPersonalModels(
  { campaign, model }: Pick<Observation, 'campaign' | 'model'>,
  baseVersion: number,
): boolean {
  const agents = campaign.spec.personalization ? [] : (model?.agents ?? [])
  return agents.some(({ version, personal }) => version === baseVersion && personal && personal.round > 0)
}
