// Who may read which bytes at an edge controller: training pods what the campaign names, agents the published models.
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

/** Throws when the blob looks to this caller as if it were not there. */
export function mayRead(identity: ReviewedIdentity, digest: string, { plan, campaign }: Known): void {
  const named = campaign?.referencedBlobs().includes(digest) ?? false
  // The model that the campaign started from is a published one.
  const isModel = !named || digest === campaign?.start?.baseDigest
  if (plan && plan.agentUsername !== '' && identity.username === plan.agentUsername && isModel) return
  if (campaign && named && takesPart(identity, campaign)) return
  throw new RequestError('missing', 'UnknownBlob', `there is no blob ${digest}`)
}

/** What the zone's training pods may ask for. */
export function wantedBlobs({ start, basis, merged }: TierPlan): Blob[] {
  const offers = [basis, merged].flatMap((offer) => [offer?.parameters, ...deltasOf(offer)])
  return [...graphsOf(start), ...offers].filter((blob) => blob !== undefined)
}

/** What they will ask for: where most pods have the parameters before, the difference to those alone. */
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
