// Completes the names of campaigns in a list of versions. The hub has no record of a finished campaign after it has
// lost its volume, and knows a restored campaign only by its earlier UID.
import * as z from 'zod'
import { getRecordName } from '#crds/campaign-record/identity.ts'
import type { FederatedRoundResource } from '../runtime/custom-resources.ts'

// The hub may be newer than the operator, so all other fields pass through unchecked.
const Origin = z.looseObject({ campaign: z.string().optional(), campaignUid: z.string().optional() })
const Page = z.looseObject({ items: z.array(z.looseObject({ origin: Origin.optional() })) })

/** @param campaigns those of the model's namespace */
export function addCampaignNames(body: Buffer, campaigns: readonly FederatedRoundResource[]): Buffer {
  const page = Page.parse(JSON.parse(body.toString()))
  for (const { origin } of page.items) {
    if (origin?.campaignUid === undefined) continue
    const uid = origin.campaignUid
    // The name of a campaign's record keeps the UID under which it ran.
    origin.campaign ??= campaigns.find(
      ({ metadata, status }) =>
        metadata.uid === uid || status?.record === getRecordName({ metadata: { name: metadata.name, uid } }),
    )?.metadata.name
  }
  return Buffer.from(JSON.stringify(page))
}
