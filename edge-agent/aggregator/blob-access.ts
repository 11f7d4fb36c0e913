// Blob authorization at an edge controller: training pods may read campaign blobs; agents may read published models.
import { isParticipant } from '#federation/coordinator/campaign/authorization.ts'
import type { ReviewedIdentity } from '#federation/coordinator/server/identity.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import type { Blob, ScoredBase, TierPlan } from '#federation/wire/generated/tributary.ts'
import { listGraphBlobs } from '#federation/wire/graphs.ts'

export interface AccessContext {
  readonly plan: TierPlan | undefined
  readonly campaign: Campaign | undefined
}

/** Throws UnknownBlob if the caller may not read the blob, so that its existence is not revealed. */
export function assertCanRead(
  identity: ReviewedIdentity,
  digest: string,
  { plan, campaign }: AccessContext,
): void {
  const isReferenced = campaign?.referencedBlobs().includes(digest) ?? false
  // The campaign's base model is also a published model.
  const isModel = !isReferenced || digest === campaign?.start?.baseDigest
  if (plan && plan.agentUsername !== '' && identity.username === plan.agentUsername && isModel) return
  if (campaign && isReferenced && isParticipant(identity, campaign)) return
  throw new RequestError('missing', 'UnknownBlob', `there is no blob ${digest}`)
}

/** All blobs that the zone's training pods may request. */
export function listPlanBlobs({ start, basis, merged }: TierPlan): Blob[] {
  const offers = [basis, merged].flatMap((offer) => [offer?.parameters, ...getDeltaBlobs(offer)])
  const base = [start?.parameters, start?.scoredBase?.parameters, ...getGraphBlobs(start?.scoredBase)]
  return [...getGraphBlobs(start), ...base, basis?.published, ...offers].filter((blob) => blob !== undefined)
}

/** Prefetches the newest delta, if any, instead of the full parameters. Most pods have the previous parameters. */
export function listPrefetchBlobs({ start, basis, merged }: TierPlan): Blob[] {
  const offers = [basis, merged].map((offer) => getDeltaBlobs(offer)[0] ?? offer?.parameters)
  return [...getGraphBlobs(start), ...offers].filter((blob) => blob !== undefined)
}

function getGraphBlobs(start: ScoredBase | undefined): (Blob | undefined)[] {
  return Object.values(listGraphBlobs(start?.graphs))
}

function getDeltaBlobs(offer: TierPlan['basis'] | TierPlan['merged']): (Blob | undefined)[] {
  return offer?.deltas.map(({ blob }) => blob) ?? []
}
