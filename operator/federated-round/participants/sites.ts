// What a campaign makes of the answers of its sites. Pure.
import { checkRelease } from '#federation/releases.ts'
import { findSiteCampaign, listSites } from '#operator/runtime/sites.ts'
import { type FederatedRound, type NodeView, type PodView, isReady } from '#operator/runtime/types.ts'
import type { Certifier } from '../certificates/certifier.ts'
import { getPodName } from './participants.ts'
import { findPodCandidate } from './pool.ts'
import type { Observation } from '../types.ts'

/** A round waits this long for a connected site to check new settings, so that the site does not miss it. */
const REVIEW_MS = 60_000

export function toSitePod(
  campaign: FederatedRound,
  node: NodeView,
  certifier?: Certifier,
): PodView | undefined {
  const answer = findSiteCampaign(node, campaign)
  if (!node.site || answer?.state !== 'Accepted') return undefined
  const { since, message = '', identityKey: key } = answer
  const { uid } = node.site
  const certificate = key && certifier?.issue({ campaign: campaign.uid, node: node.name, podUid: uid, key })
  return {
    name: getPodName(campaign, node.name),
    uid,
    node: node.name,
    isAtSite: true,
    isBound: true,
    createdAt: Date.parse(since),
    startedAt: Date.parse(since),
    phase: 'Running',
    deleting: false,
    reason: message && 'CrashLoopBackOff',
    message,
    ...(certificate && { certificate }),
  }
}

/** Returns why the node is not asked, if it is a site that is too old or has not accepted the campaign. */
export function checkConsent(
  campaign: FederatedRound,
  node: NodeView,
):
  | { reason: 'SiteRefused' | 'AwaitingApproval' | 'ReleaseTooOld'; message: string; untilMs?: number }
  | undefined {
  if (!node.site) return undefined
  const tooOld = checkRelease('site', node.site.release)
  if (tooOld) return { ...tooOld, untilMs: Infinity }
  const { state = 'Offered', message = '' } = findSiteCampaign(node, campaign) ?? {}
  if (state === 'Accepted') return undefined
  if (state === 'Refused') return { reason: 'SiteRefused', message, untilMs: Infinity }
  const awaited =
    state === 'Offered'
      ? 'the site is checking the campaign'
      : "the site's owner has not approved the campaign yet"
  return { reason: 'AwaitingApproval', message: awaited }
}

/** The sites whose answer the next round waits for, even if it has enough other nodes. */
export function listReviews(observed: Observation): { name: string; untilMs: number }[] {
  const { campaign, now, nodes } = observed
  return listSites(nodes).flatMap((node) => {
    const { state = 'Offered', since } = findSiteCampaign(node, campaign) ?? {}
    const untilMs = (since ? Date.parse(since) : campaign.createdAt) + REVIEW_MS
    const isAwaited =
      state === 'Offered' && now < untilMs && isReady(node) && findPodCandidate(observed, node.name)
    return isAwaited && !checkRelease('site', node.site?.release) ? { name: node.name, untilMs } : []
  })
}
