// Blob authorization at an edge controller: training pods may read the campaign's blobs, agents published models.
import { takesPart } from '#federation/coordinator/campaign/callers.ts'
import type { ReviewedIdentity } from '#federation/coordinator/server/identity.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import type { Blob, TierPlan } from '#federation/wire/generated/tributary.ts'
import { presentGraphs } from '#federation/wire/graphs.ts'

export interface Known {
  readonly plan: TierPlan | undefined
  readonly campaign: Campaign | undefined
}

/** Throws UnknownBlob if the caller may not read the blob, so that its existence is not revealed. */
export function mayRead(identity: ReviewedIdentity, digest: string, { plan, campaign }: Known): void {
  const named = campaign?.referencedBlobs().includes(digest) ?? false
  // The campaign's base model is also a published model.
  const isModel = !named || digest === campaign?.start?.baseDigest
  if (plan && plan.agentUsername !== '' && identity.username === plan.agentUsername && isModel) return
  if (campaign && named && takesPart(identity, campaign)) return
  throw new RequestError('missing', 'UnknownBlob', `there is no blob ${digest}`)
}

/** All blobs that the zone's training pods may request. */
export function wantedBlobs({ start, basis, merged }: TierPlan): Blob[] {
  const offers = [basis, merged].flatMap((offer) => [offer?.parameters, ...deltasOf(offer)])
  return [...graphsOf(start), ...offers].filter((blob) => blob !== undefined)
}

/** Blobs worth prefetching. Most pods hold the previous parameters, so they need only the newest delta, if any. */
export function expectedBlobs({ start, basis, merged }: TierPlan): Blob[] {
  const offers = [basis, merged].map((offer) => deltasOf(offer)[0] ?? offer?.parameters)
  return [...graphsOf(start), ...offers].filter((blob) => blob !== undefined)
}

function graphsOf(start: TierPlan['start']): (Blob | undefined)[] {
  return Object.values(presentGraphs(start?.graphs))
}

function deltasOf(offer: TierPlan['basis'] | TierPlan['merged']): (Blob | undefined)[] {
  return offer?.deltas.map(({ blob }) => blob) ?? []
}
