// Links a FederatedRound to its CampaignRecord. Imports no schema library, so that a browser can load it.

interface Campaign {
  readonly metadata: { readonly name: string; readonly uid?: string | undefined }
  readonly status?: { readonly record?: string | undefined } | undefined
}

/**
 * The name of a campaign's record, in the same namespace. The UID separates campaigns that reuse a name. A restored
 * campaign has a new UID, and its status names the record of the original.
 */
export function getRecordName({ metadata: { name, uid = '' }, status }: Campaign): string {
  return status?.record ?? `${name}-${shortenUid(uid)}`
}

export function shortenUid(uid: string): string {
  return uid.replaceAll('-', '').slice(-8)
}

/** The inverse of `getRecordName`, for callers that list only the names of records. */
export function getCampaignName(recordName: string): string {
  return recordName.replace(/-[^-]*$/, '')
}
