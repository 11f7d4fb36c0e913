// Warns if an Evaluation task measures another model than the nodes serve. Pure.
import { getTaskType } from '#crds/federated-round/spec-access.ts'
import type { Reason } from '#crds/problems/problems.ts'
import type { Observation } from '../types.ts'

export function checkEvaluatedModel({
  campaign,
  model,
  hub,
}: Observation): { reason: Reason; message: string } | undefined {
  if (getTaskType(campaign.spec) !== 'Evaluation' || hub.kind !== 'known') return undefined
  const { baseVersion } = hub.state
  const personalized = (model?.agents ?? []).filter(
    ({ version, personal }) => version === baseVersion && personal && personal.round > 0,
  )
  if (personalized.length === 0) return undefined
  return {
    reason: 'GlobalModelEvaluated',
    message: `the metrics describe the global model of version ${baseVersion}, but nodes such as ${personalized.map(({ node }) => node).sort()[0] ?? ''} serve a personalized one: see the metrics of the campaign that trained it`,
  }
}
