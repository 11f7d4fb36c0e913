// Lets sites use the services of agents and training pods. A site acts only under its own name, and only for the pod
// that a campaign's plan has for that name. Nothing is cached, so a revocation applies to the next request.
import { RequestError } from '#federation/coordinator/errors.ts'
import type { CallContext } from '#federation/coordinator/server/grpc.ts'
import { type ReviewedIdentity, mayReach } from '#federation/coordinator/server/identity.ts'
import { peekDocument, verifyDocument } from '#federation/sites/documents.ts'
import { findSiteToken } from '#federation/sites/token.ts'
import type { WallClock } from '#util/clock.ts'
import type { Campaigns } from '../campaigns/campaigns.ts'
import { type SiteRegistry, notAdmitted } from './registry.ts'

const MAX_SKEW_MS = 3_600_000

interface SiteIdentityContext {
  readonly identities: CallContext['identities']
  readonly sites: SiteRegistry
  readonly campaigns: Pick<Campaigns, 'get'>
  readonly clock: WallClock
  readonly agentUsername: string
}

export function withSiteIdentities(context: SiteIdentityContext): CallContext['identities'] {
  return {
    identify: async (authorization) => {
      const token = findSiteToken(authorization)
      return token === undefined ? context.identities.identify(authorization) : identifySite(context, token)
    },
  }
}

function verifyToken({ sites, clock }: SiteIdentityContext, token: string) {
  const name = peekDocument('token', token)?.site ?? ''
  const admitted = sites.get(name)
  const claims = admitted && verifyDocument('token', token, admitted.plan.publicKey)
  if (!claims) throw notAdmitted(sites.explainUnknown(`Site ${name} with this key`))
  const skewMs = Math.abs(claims.issuedMs - clock.now())
  if (skewMs <= MAX_SKEW_MS) return { ...claims, admitted }
  const detail = `the clocks of the site and the hub differ by ${Math.round(skewMs / 60_000)} minutes; at most 60 are allowed`
  throw new RequestError('unauthenticated', 'ClockWrong', detail)
}

function identifySite(context: SiteIdentityContext, token: string): ReviewedIdentity {
  const { site: nodeName, campaign: uid, admitted } = verifyToken(context, token)
  const site = { namespaces: admitted.plan.namespaces, revoked: admitted.access.signal }
  const nobody = {
    username: `site ${nodeName}`,
    namespace: '',
    serviceAccount: '',
    podName: undefined,
    podUid: undefined,
    nodeName,
    site,
  }
  if (uid === undefined) return { ...nobody, username: context.agentUsername }
  const campaign = context.campaigns.get(uid)
  if (!campaign || !mayReach(nobody, campaign.plan)) return nobody
  return { ...nobody, namespace: campaign.plan.namespace, podName: campaign.getPod(nodeName) }
}
