// The hub's gRPC service for edge controllers. Only the pod named in the plan may act for a zone. This is rechecked on
// every message, so a replaced controller is fenced immediately.
import type { ServerDuplexStream } from '@grpc/grpc-js'
import type {
  AggregationServer,
  AggregatorMessage,
  IntermediateOffer,
  OfferAnswer,
  TierAssignment,
} from '#federation/wire/generated/tributary.ts'
import { requireController } from '#federation/coordinator/campaign/authorization.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { getZoneMap } from '#federation/coordinator/plan/zone-map.ts'
import { unary } from '#federation/coordinator/server/grpc.ts'
import type { ReviewedIdentity } from '#federation/coordinator/server/identity.ts'
import { afterHello, handleStream } from '#federation/coordinator/server/streams.ts'
import { recordLateUpdates } from '#federation/coordinator/updates/accept-update.ts'
import { requireRound } from '#federation/coordinator/updates/upload-target.ts'
import { answerOffer } from '#federation/coordinator/updates/accept-zone-sum.ts'
import { validateOffer } from './validate-offer.ts'
import { ControllerSession, type AggregationContext } from './session.ts'

type Call = ServerDuplexStream<AggregatorMessage, TierAssignment>

export function aggregationService(context: AggregationContext): AggregationServer {
  return {
    aggregate: handleStream(context, (call: Call, identity) =>
      afterHello<AggregatorMessage>(call, async (hello) => {
        const campaign = requireCampaign(context, hello.campaign)
        return ControllerSession.open({ context, call, identity, campaign }, hello)
      }),
    ),
    offer: unary<IntermediateOffer, OfferAnswer>(context, async (offer, identity) =>
      handleOffer(context, offer, identity),
    ),
  }
}

async function handleOffer(
  context: AggregationContext,
  offer: IntermediateOffer,
  identity: ReviewedIdentity,
): Promise<OfferAnswer> {
  const campaign = requireCampaign(context, offer.campaign)
  requireController(identity, campaign, offer.tier)
  const checked = validateOffer(offer)
  const round = requireRound(campaign, offer.round)
  try {
    const { counted, apart, offer: offerDigest } = await answerOffer(campaign, round, checked)
    await recordLateMembers(campaign, round, offer.tier, counted)
    return { counted, apart, offerDigest }
  } catch (error) {
    if (error instanceof RequestError && error.kind === 'gone') {
      const nodes = checked.members.map(({ node }) => node)
      await recordLateMembers(campaign, round, offer.tier, nodes)
    }
    throw error
  }
}

/** Records the given zone members as dropped if their updates are too late for any round. */
async function recordLateMembers(
  campaign: Campaign,
  round: Round,
  zone: string,
  nodes: readonly string[],
): Promise<void> {
  const zoneNodes = getZoneMap(campaign.plan).members(zone)
  await recordLateUpdates(campaign, round, ...nodes.filter((node) => zoneNodes.has(node)))
}

function requireCampaign({ campaigns }: AggregationContext, uid: string): Campaign {
  const campaign = campaigns.get(uid)
  if (campaign) return campaign
  throw new RequestError('missing', 'CampaignUnknown', `campaign ${uid.slice(0, 64)} not found`)
}
