// Decides who may download a blob from the hub, and for which campaign the download counts.
import { isParticipant, isZoneController } from '#federation/coordinator/campaign/authorization.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { recordDownload } from '#federation/coordinator/campaign/offline-nodes.ts'
import type { BlobServerContext } from '#federation/coordinator/server/blob-server.ts'
import { type ReviewedIdentity, mayReach } from '#federation/coordinator/server/identity.ts'
import type { Campaigns } from '../campaigns/campaigns.ts'
import type { Models } from '../models/models.ts'
import type { HubOptions } from '../options.ts'
import { getScoredModel } from '../campaigns/scored-base.ts'

export function createBlobAccess(
  models: Models,
  campaigns: Campaigns,
  { agentUsername, clock }: Pick<HubOptions, 'agentUsername' | 'clock'>,
): Pick<BlobServerContext, 'mayRead' | 'findCounter'> {
  /** An edge controller may also read the model's blobs, which it mirrors for the agents of its zone. */
  const mayReadIn = (campaign: Campaign, identity: ReviewedIdentity, digest: string): boolean => {
    const isController = isZoneController(identity, campaign)
    if (!isController && !isParticipant(identity, campaign)) return false
    if (campaign.referencedBlobs().includes(digest)) return true
    return isController && (models.get(campaign.plan.modelUid)?.referencedBlobs() ?? []).includes(digest)
  }
  /** A site also reviews the models of campaigns, before it takes part. */
  const mayReadAsAgent = (identity: ReviewedIdentity, digest: string): boolean =>
    models
      .all()
      .some((model) => mayReach(identity, model.plan) && model.referencedBlobs().includes(digest)) ||
    (identity.site !== undefined &&
      campaigns
        .all()
        .some(
          ({ plan, start }) =>
            mayReach(identity, plan) &&
            [
              start?.baseDigest,
              start?.model?.digest,
              getScoredModel(start)?.digest,
              start?.graphs.manifest.digest,
            ].includes(digest),
        ))
  return {
    mayRead: (identity, digest) =>
      identity.username === agentUsername
        ? mayReadAsAgent(identity, digest)
        : campaigns.all().some((campaign) => mayReadIn(campaign, identity, digest)),
    findCounter: (identity) => {
      const campaign = campaigns
        .all()
        .find((each) => isParticipant(identity, each) || isZoneController(identity, each))
      if (!campaign) return undefined
      const add = (bytes: number): void => {
        campaign.sent.add(bytes)
        recordDownload(campaign, identity, clock.now())
      }
      return { add }
    },
  }
}
