// The gRPC Control service that the operator calls. Every call is idempotent. A notification only names the changed
// object, and the operator then rereads its state. Missed or duplicate notifications are therefore harmless.
import { Metadata, type ServerReadableStream, type ServerWritableStream } from '@grpc/grpc-js'
import {
  Change_Kind,
  StateChanges,
  type CampaignState,
  type Change,
  type CollectionRequest,
  type CollectionState,
  type ControlServer,
  type Piece,
  type PlanTaken,
  type PublishRequest,
  type RoundsPage,
  type RoundsRequest,
  type TrustState,
  type WatchRequest,
} from '#federation/wire/generated/tributary.ts'
import { RELEASE } from '#federation/releases.ts'
import { splitIntoPieces } from '#federation/wire/pieces.ts'
import type { ChangeNotifier } from './change-notifier.ts'
import type { Collectors, ProfileKey } from '../fleet/collectors.ts'
import type { NodeLedger } from '../fleet/node-ledger.ts'
import { validateTwinPlan } from '../twins/store/plan.ts'
import type { Twins } from '../twins/store/twins.ts'
import { StateSync } from './state-sync.ts'
import { RequestError, toRequestError } from '#federation/coordinator/errors.ts'
import {
  handleCall,
  getAuthorization,
  endWithError,
  isCancelled,
  logUnexpected,
  readMessages,
  unary,
  type CallContext,
} from '#federation/coordinator/server/grpc.ts'
import { requireUser } from '#federation/coordinator/server/identity.ts'
import type { HubMetrics } from '#federation/coordinator/server/metrics.ts'
import { toModelVersion } from '../models/model-state.ts'
import type { Model } from '../models/stored-model.ts'
import { BASE_REPLACED } from '../models/imports/replaced-base.ts'
import type { Models } from '../models/models.ts'
import type { ReviewedIdentity } from '#federation/coordinator/server/identity.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Campaigns } from '../campaigns/campaigns.ts'
import { buildCampaignState } from '../campaigns/campaign-state.ts'
import { rejectMixedRound } from '../campaigns/data-checks.ts'
import { buildPublication } from '../campaigns/results/publication.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { SiteRegistry } from '../sites/registry.ts'
import type { WallClock } from '#util/clock.ts'

export interface ControlContext extends CallContext {
  readonly models: Models
  readonly campaigns: Campaigns
  readonly collectors: Collectors
  readonly ledger: Pick<NodeLedger, 'nodes'>
  readonly twins: Twins
  readonly sites: SiteRegistry
  readonly changes: ChangeNotifier
  readonly metrics: HubMetrics
  readonly clock: WallClock
  readonly operatorUsername: string
  readonly instance: string
  readonly readTrust: () => TrustState
}

/** A round has less than 20 KB, so a page stays below MAX_MESSAGE_BYTES. */
const ROUNDS_PER_PAGE = 200

export function createControlService(context: ControlContext): ControlServer {
  const { models, campaigns } = context
  const forOperator = <Request, Response>(handler: (request: Request) => Promise<Response>) =>
    unary<Request, Response>(context, async (request, identity: ReviewedIdentity) => {
      requireUser(identity, context.operatorUsername)
      return handler(request)
    })
  const getState = (campaign: Campaign): CampaignState =>
    buildCampaignState(
      campaign,
      models.get(campaign.plan.modelUid)?.findNewestVersion(campaign.uid),
      context.clock.now(),
    )
  const stateSync = new StateSync({ ...context, getState })
  return {
    readState: serverStream(context, async (call) => {
      await requireOperator(context, call)
      const changes = { ...stateSync.getChanges(call.request), release: RELEASE }
      for (const piece of splitIntoPieces(StateChanges.encode(changes).finish())) call.write(piece)
      call.end()
    }),
    sendPlan: handleCall(context, async (call: ServerReadableStream<Piece, PlanTaken>, identity) => {
      requireUser(identity, context.operatorUsername)
      await stateSync.applyPlan(readMessages(call))
      return {}
    }),
    readCollection: forOperator((request) => readCollection(context, request)),
    applyTwinPlan: forOperator(async (plan) => context.twins.apply(validateTwinPlan(plan)).then(() => ({}))),
    deleteModel: forOperator(async ({ uid }) => models.delete(uid).then(() => ({}))),
    orphanModel: forOperator(async ({ uid }) => models.markOrphaned(uid).then(() => ({}))),
    readRounds: forOperator((request) => readRounds(campaigns, request)),
    readTrust: forOperator(() => Promise.resolve(context.readTrust())),
    applySite: forOperator((plan) => {
      context.sites.apply(plan)
      return Promise.resolve({})
    }),
    readSite: forOperator(({ name }) => Promise.resolve(context.sites.getState(name))),
    deleteCampaign: forOperator(async ({ uid, orphaned }) => {
      if (!orphaned) await campaigns.completions.forget(uid)
      await campaigns.delete(uid)
      return {}
    }),
    publishVersion: forOperator(async (request) => toModelVersion(await publishRound(context, request))),
    watch: serverStream(context, (call) => watch(context, call)),
  }
}

function readCollection(
  { collectors, twins }: ControlContext,
  request: CollectionRequest,
): Promise<CollectionState> {
  const key = { namespace: request.namespace, uid: request.profile }
  return Promise.resolve({ ...collectors.state(key), twins: twins.getState(key) })
}

async function readRounds(campaigns: Campaigns, { uid, afterRound }: RoundsRequest): Promise<RoundsPage> {
  const rounds = await campaigns.readRounds(uid, afterRound, ROUNDS_PER_PAGE)
  return { rounds: rounds.map((round) => JSON.stringify(round)) }
}

function serverStream<Request, Message>(
  { logger }: ControlContext,
  handler: (call: ServerWritableStream<Request, Message>) => Promise<void>,
): (call: ServerWritableStream<Request, Message>) => void {
  return (call) => {
    handler(call).catch((error: unknown) => {
      logUnexpected(logger, error, call.getPath())
      endWithError(call, error)
    })
  }
}

async function requireOperator(
  { identities, operatorUsername }: ControlContext,
  { metadata }: { readonly metadata: Metadata },
): Promise<void> {
  requireUser(await identities.identify(getAuthorization(metadata)), operatorUsername)
}

async function watch(
  context: ControlContext,
  call: ServerWritableStream<WatchRequest, Change>,
): Promise<void> {
  await requireOperator(context, call)
  if (isCancelled(call)) return
  call.once('close', context.sites.addOperator())
  const stop = context.changes.subscribe((changes) => {
    for (const change of changes) call.write(change)
  })
  // Send headers now, so the operator sees that the hub is reachable even if there are no changes to report.
  call.sendMetadata(new Metadata())
  context.metrics.streams.inc({ service: 'Control' })
  call.once('close', () => {
    stop()
    context.metrics.streams.dec({ service: 'Control' })
  })
  for (const model of context.models.all()) call.write(toModelChange(model))
  for (const campaign of context.campaigns.all()) call.write(toCampaignChange(campaign))
  for (const profile of context.collectors.profiles()) call.write(toProfileChange(profile))
  for (const { plan } of context.twins.profiles) call.write(toProfileChange(plan))
}

export function toModelChange({ plan: { namespace, name, uid } }: Model): Change {
  return { kind: Change_Kind.MODEL, namespace, name, uid }
}

export function toCampaignChange({ plan: { namespace, name, uid } }: Campaign): Change {
  return { kind: Change_Kind.CAMPAIGN, namespace, name, uid }
}

/** Only a profile with twins has a name here, because collectors report only its UID. */
export function toProfileChange({ namespace, uid, name = '' }: ProfileKey & { name?: string }): Change {
  return { kind: Change_Kind.PROFILE, namespace, name, uid }
}

/** Publishes a round. A failure is recorded in the campaign's state, which the operator reads before retrying. */
async function publishRound(
  { models, campaigns }: ControlContext,
  request: PublishRequest,
): Promise<VersionRecord> {
  const published = models.get(request.modelUid)?.findNewestVersion(request.campaign)
  const campaign = requireCampaign(campaigns, request)
  await rejectMixedRound(campaign, request.round)
  const publication = buildPublication(campaign, request.round, published)
  try {
    const version = await models.publish(request.modelUid, publication)
    campaign.blockers.setPublishFailure(undefined)
    return version
  } catch (error) {
    const { reason, message } = toRequestError(error)
    campaign.blockers.setPublishFailure({ reason, message })
    if (reason === BASE_REPLACED) {
      await campaign.locked(async () => campaign.saveFailure({ reason, message }))
      campaign.changed()
    }
    throw error
  }
}

function requireCampaign(campaigns: Campaigns, request: PublishRequest): Campaign {
  const campaign = campaigns.get(request.campaign)
  if (!campaign?.start)
    throw new RequestError('missing', 'CampaignUnknown', `campaign ${request.campaign} has not started`)
  const { modelUid } = campaign.plan
  if (modelUid === request.modelUid) return campaign
  const detail = `campaign ${request.campaign} trains model ${modelUid}, not ${request.modelUid}`
  throw new RequestError('invalid', 'OtherModel', detail)
}
