// Compares a result with the version that it would replace, where the nodes have not scored that as they serve it. The
// scores that the version was published with stand in. Pure.
import type { Problem } from '#crds/problems/problems.ts'
import type { EvaluationSummary } from '#federation/wire/generated/tributary.ts'
import { findNewerVersion } from '../runtime/newer-version.ts'
import { describeWorse, judgeHeldOut } from './scores.ts'
import type { Observation } from './types.ts'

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
