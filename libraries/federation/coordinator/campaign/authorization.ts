// Only the pod named in the plan may act for a node or zone. A pod's identity comes only from its token.
import { RequestError } from '../errors.ts'
import { getZoneMap } from '../plan/zone-map.ts'
import type { PlannedZone } from '../plan/zones.ts'
import type { ReviewedIdentity } from '../server/identity.ts'
import type { Campaign } from './campaign.ts'

/** Returns the node that this pod may act for, or throws. */
export function requireParticipant(identity: ReviewedIdentity, campaign: Campaign): string {
  const { namespace, podName, nodeName } = identity
  if (isParticipant(identity, campaign) && nodeName !== undefined) return nodeName
  const caller = `pod ${namespace}/${podName ?? '(no pod)'} on node ${nodeName ?? '(none)'}`
  throw new RequestError(
    'forbidden',
    'NotThisParticipant',
    `${caller} is not a participant of campaign ${campaign.uid}`,
  )
}

export function isParticipant(
  { namespace, podName, nodeName }: ReviewedIdentity,
  campaign: Campaign,
): boolean {
  if (namespace !== campaign.plan.namespace || nodeName === undefined || podName === undefined) return false
  return campaign.getPod(nodeName) === podName
}

/** Returns the zone if the plan names this pod as its edge controller, or throws. */
export function requireController(identity: ReviewedIdentity, campaign: Campaign, name: string): PlannedZone {
  const { namespace, podName } = identity
  const caller = `pod ${namespace}/${podName ?? '(no pod)'}`
  const zone = getZoneMap(campaign.plan).zone(name)
  if (namespace === campaign.plan.namespace && podName !== undefined) {
    if (zone?.pod === podName) return zone
    if (campaign.presence.controllers.isFenced(name, podName)) throw fencedError(name, podName)
    // This error is retryable, because a pod can start before the hub has received the new plan.
    const detail = `the plan of campaign ${campaign.uid} does not name ${caller} for zone ${name.slice(0, 64)}`
    throw new RequestError('unavailable', 'TierUnknown', detail)
  }
  const detail = `${caller} is not an edge controller of campaign ${campaign.uid}`
  throw new RequestError('forbidden', 'NotThisController', detail)
}

/** Whether this pod is the current edge controller of any zone of the campaign. */
export function isZoneController({ namespace, podName }: ReviewedIdentity, { plan }: Campaign): boolean {
  return namespace === plan.namespace && plan.tiers.some(({ pod }) => pod === podName)
}

export function fencedError(zone: string, epoch: number | string): RequestError {
  const detail = `another edge controller has replaced ${epoch} in zone ${zone}; this one is fenced`
  return new RequestError('forbidden', 'EpochFenced', detail)
}
