// Explains the failure of a campaign that was deleted. Its record has the reason, but no message and no nodes.
import { info } from '#crds/problems/advice.ts'
import { findReason } from '#crds/problems/problems.ts'
import type { CampaignRecord } from '../campaign-source.ts'
import type { Finding } from '../finding.ts'
import { toFinding } from './symptom.ts'

export function diagnoseRecord({ metadata, spec }: CampaignRecord): Finding[] {
  const { namespace = '' } = metadata
  const { campaign, outcome, reason = 'Failed', endedAt } = spec
  if (outcome !== 'Failed') return []
  const advice = info(
    findReason('FederatedRound', reason)?.advice?.cause ?? 'The campaign has failed.',
    'No action is needed: the campaign was deleted. Its record keeps the rounds that it finished.',
    'kubectl tributary compare -n {namespace} {name}',
  )
  const values = { namespace, name: metadata.name, model: campaign.model, dataset: campaign.spec.dataset }
  const object = { kind: 'FederatedRound', namespace, name: campaign.name } as const
  return [toFinding({ object, values }, { reason, advice, since: endedAt })]
}
