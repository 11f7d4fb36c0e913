// Compares a result with another campaign's, where the base version is not what the nodes serve. The nodes have not
// scored that model for this campaign, so the other campaign's status must show scores of the same rows. Pure.
import { isDeepStrictEqual } from 'node:util'
import { servesPersonalized } from '#crds/federated-round/personalization.ts'
import type { Problem } from '#crds/problems/problems.ts'
import type { EvaluationSummary } from '#federation/wire/generated/tributary.ts'
import type { FederatedRound } from '../runtime/types.ts'
import { describeWorse, judgeHeldOut } from './scores.ts'
import type { Observation } from './types.ts'

/** The campaign that has published the model's newest version that was not rolled back, if it is another one. */
export function findRivalUid({
  model,
  campaign,
}: Pick<Observation, 'model' | 'campaign'>): string | undefined {
  const { versions = [], rollout } = model?.lineage ?? {}
  const newest = versions.find(({ version }) => !rollout?.refused.includes(version))
  return newest?.campaign === campaign.uid ? undefined : newest?.campaign
}

export function findRivalObjection(
  { campaign, rival }: Pick<Observation, 'campaign' | 'rival'>,
  { round, comparison }: EvaluationSummary,
  baseVersion: number,
): Problem | undefined {
  const { metrics, samples = 0, nodes } = rival?.status?.comparison ?? {}
  if (!rival || !metrics || !comparison || !isUnscored(campaign, rival, baseVersion)) return undefined
  if (
    samples !== comparison.samples ||
    nodes !== comparison.nodes ||
    !isDeepStrictEqual(getRows(campaign), getRows(rival))
  )
    return undefined
  const found = judgeHeldOut(campaign.spec, { comparison: { ...comparison, base: metrics } })
  return found && describeWorse(round, found, `version ${getVersion(rival)}`, getVersion(rival))
}

const getVersion = ({ status }: FederatedRound): number => Number(status?.modelVersion?.slice(1) ?? 0)

/** The rival ran at the same time, or its nodes serve personal parameters that this campaign does not load. */
function isUnscored(own: FederatedRound, rival: FederatedRound, baseVersion: number): boolean {
  const hasLocal = ({ spec }: FederatedRound): boolean => spec.personalization?.type === 'LocalParameters'
  return (
    getVersion(rival) > baseVersion || (hasLocal(rival) && servesPersonalized(rival.spec) && !hasLocal(own))
  )
}

/** What decides the held-out rows, besides the data. */
const getRows = ({ spec: { dataset, evaluation, training }, retrains }: FederatedRound): unknown[] => [
  dataset,
  evaluation.split,
  evaluation.holdoutFraction,
  training?.seed ?? 0,
  retrains,
]
