// Reads CampaignRecords by name. Each has up to 128 KiB, so only those that the user asks for are downloaded.
import { getCampaignName } from '#crds/campaign-record/identity.ts'
import { type CampaignRecordResource, campaignRecords } from '#operator/runtime/custom-resources.ts'
import type { ClusterReader } from './reader.ts'

export interface NamedRecords {
  records: CampaignRecordResource[]
  /** Of all records in the namespace. */
  campaignNames: string[]
  /** Why records cannot be read. */
  problem?: string | undefined
}

/** @param names of campaigns or records */
export async function readRecords(
  reader: ClusterReader,
  namespace: string,
  names: readonly string[],
): Promise<NamedRecords> {
  const { items, problem } = await reader.listNames(campaignRecords, namespace)
  const records: CampaignRecordResource[] = []
  for (const name of items.filter((each) => names.includes(each) || names.includes(getCampaignName(each))))
    records.push(
      ...(await reader.list(campaignRecords, { namespace, fieldSelector: `metadata.name=${name}` })),
    )
  return { records, campaignNames: items.map(getCampaignName), problem }
}
