// Looks up the object that a page is about. Throws RequestError.
import type { CampaignSource } from '#insights/campaign-source.ts'
import type { Metadata } from '#insights/snapshot.ts'
import type { CampaignRef, Ref } from '../../api.ts'
import { RequestError } from '../failure.ts'
import type { Fleet } from '../source.ts'

const isAt = (object: { metadata: Metadata } | undefined, { namespace, name }: Ref): boolean =>
  object?.metadata.namespace === namespace && object.metadata.name === name

export function findObject<T extends { metadata: Metadata }>(
  kind: string,
  objects: readonly T[],
  ref: Ref,
): T {
  return objects.find((object) => isAt(object, ref)) ?? throwNotFound(kind, ref)
}

/** A link to a FederatedRound outlives it, by leading to the newest record of that name. */
export function findCampaign({ campaigns, isLoadingRecords }: Fleet, ref: CampaignRef): CampaignSource {
  const found =
    ref.kind === 'records'
      ? campaigns.find(({ record }) => isAt(record, ref))
      : (campaigns.find(({ campaign }) => isAt(campaign, ref)) ?? findDeleted(campaigns, ref))
  if (found) return found
  if (isLoadingRecords) throw new RequestError('Loading', 'The records of campaigns are still loading.')
  return throwNotFound(ref.kind === 'records' ? 'CampaignRecord' : 'FederatedRound', ref)
}

function findDeleted(
  campaigns: readonly CampaignSource[],
  { namespace, name }: Ref,
): CampaignSource | undefined {
  const getCreated = ({ record }: CampaignSource): string => record?.spec.campaign.createdAt ?? ''
  return campaigns
    .filter(({ record }) => record?.metadata.namespace === namespace && record.spec.campaign.name === name)
    .sort((a, b) => getCreated(b).localeCompare(getCreated(a)))[0]
}

function throwNotFound(kind: string, { namespace, name }: Ref): never {
  throw new RequestError('NotFound', `This dashboard sees no ${kind} ${name} in namespace ${namespace}.`)
}
