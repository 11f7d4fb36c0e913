// Keeps the hub's campaign record (record.ts) in sync with the status. Pure.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { CampaignPlan } from '#federation/wire/generated/tributary.ts'
import { isConditionTrue } from '#operator/runtime/conditions.ts'
import { toSortedJson } from '#lib/sorted-json.ts'
import type { Action, Observation } from '../types.ts'
import { identifyCampaign, Result } from './record.ts'

/** Updates the record if it differs from the status. An unfinished campaign also overwrites its predecessor's. */
export function updateRecord({ campaign, recorded }: Observation, status: FederatedRoundStatus): Action[] {
  if (!recorded) return []
  const result = isConditionTrue(status.conditions, 'Complete') ? Result.catch({}).parse(status) : undefined
  const completion = toSortedJson({ uid: campaign.uid, result })
  if (completion === recorded.text) return []
  const plan = CampaignPlan.fromPartial({ uid: campaign.uid, ...identifyCampaign(campaign), completion })
  return [{ kind: 'recordCampaign', plan }]
}
