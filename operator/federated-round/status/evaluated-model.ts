// Warns if an Evaluation task measures another model than the nodes serve. Pure.
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { campaignProblem, type Problem } from '#crds/problems/problems.ts'
import type { Observation } from '../types.ts'

export function checkEvaluatedModel({ campaign, model, hub }: Observation): Problem | undefined {
  if (getCampaignType(campaign.spec).collects !== 'Evaluations' || hub.kind !== 'known') return undefined
  const { baseVersion } = hub.state
  const personalized = (model?.agents ?? []).filter(
    ({ version, personal }) => version === baseVersion && personal && personal.round > 0,
  )
  const [node] = personalized.map((agent) => agent.node).sort()
  return node === undefined ? undefined : campaignProblem('GlobalModelEvaluated', baseVersion, node)
}
