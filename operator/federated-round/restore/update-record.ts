import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { CampaignPlan } from '#federation/wire/generated/tributary.ts'
import { isConditionTrue } from '#operator/runtime/conditions.ts'
import { toSortedJson } from '#util/sorted-json.ts'
import type { Action, Observation } from '../types.ts'
import { identifyCampaign, Result } from './record.ts'

/** Syncs the hub's completion record with the status. This also replaces the record of an earlier UID. */
export function updateRecord({ campaign, recorded }: Observation, status: FederatedRoundStatus): Action[] {
  if (!recorded) return []
  const result = isConditionTrue(status.conditions, 'Complete') ? Result.catch({}).parse(status) : undefined
  const completion = toSortedJson({ uid: campaign.uid, result })
  if (completion === recorded.text) return []
  const plan = CampaignPlan.fromPartial({ uid: campaign.uid, ...identifyCampaign(campaign), completion })
  return [{ kind: 'recordCampaign', plan }]
}
