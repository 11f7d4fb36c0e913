// The gRPC Subresources service: the hub's side of the aggregated API. The operator has already authenticated and
// authorized the user, and resolved the object's name to its UID.
import { RequestError } from '#federation/coordinator/errors.ts'
import { type CallContext, unary } from '#federation/coordinator/server/grpc.ts'
import { requireUser } from '#federation/coordinator/server/identity.ts'
import type { SubresourceRequest, SubresourcesServer } from '#federation/wire/generated/tributary.ts'
import { ListingCache } from '#federation/wire/listing-cache.ts'
import { NodeRoster } from '#federation/wire/node-roster.ts'
import { findSubresource, type Resource, type Subresource } from '#federation/wire/subresources.ts'
import type { WallClock } from '#util/clock.ts'
import type { Campaigns } from '../../campaigns/campaigns.ts'
import type { Collectors } from '../../fleet/collectors.ts'
import type { Models } from '../../models/models.ts'
import type { Model } from '../../models/stored-model.ts'
import { listCampaignNodes } from './nodes/campaign-nodes.ts'
import type { Listing } from './nodes/connection.ts'
import { listModelNodes } from './nodes/model-nodes.ts'
import { listProfileNodes } from './nodes/profile-nodes.ts'
import { pull, type PullContext } from './pull.ts'
import type { Pushes } from './pushes.ts'
import { listVersions } from './versions.ts'

interface SubresourcesContext extends CallContext, PullContext {
  readonly models: Models
  readonly campaigns: Campaigns
  readonly collectors: Collectors
  readonly pushes: Pushes
  readonly operatorUsername: string
  readonly clock: WallClock
}

/** Returns bytes, or an object that is sent as JSON. */
type Handler = (request: SubresourceRequest, resource: Resource) => Promise<object> | object

export function createSubresourcesService(context: SubresourcesContext): SubresourcesServer {
  const listings = new ListingCache<Listing<object>>()
  const handlers: Record<Subresource, Handler> = {
    push: (request) => context.pushes.receive(getModel(context, request), request),
    pull: (request) => pull(context, getModel(context, request), request.parameters),
    versions: (request) =>
      listVersions(
        getModel(context, request),
        request.parameters,
        (uid) => context.campaigns.get(uid)?.plan.name,
      ),
    nodes: (request, resource) =>
      listings.get(request.modelUid, () => listNodes(context, request, resource)).getPage(request.parameters),
  }
  return {
    call: unary(context, async (request: SubresourceRequest, identity) => {
      requireUser(identity, context.operatorUsername)
      const { resource = 'edgemodels', subresource } = request
      const found = findSubresource(resource, subresource)
      if (!found)
        throw new RequestError('unavailable', 'HubOutdated', `the hub has no subresource ${subresource}`)
      const result = await handlers[found.subresource](request, found.resource)
      return Buffer.isBuffer(result)
        ? { contentType: 'application/octet-stream', body: result }
        : { contentType: 'application/json', body: Buffer.from(JSON.stringify(result)) }
    }),
  }
}

function getModel({ models }: SubresourcesContext, { modelUid }: SubresourceRequest): Model {
  const model = models.get(modelUid)
  if (model) return model
  const detail = 'the hub has not received this EdgeModel yet; its conditions tell why'
  throw new RequestError('unavailable', 'ModelUnknown', detail)
}

function listNodes(
  context: SubresourcesContext,
  request: SubresourceRequest,
  resource: Resource,
): Listing<object> {
  const { modelUid: uid, namespace = '' } = request
  const roster = NodeRoster.parse(JSON.parse(request.roster ?? ''))
  const listing = { uid, namespace, roster, nowMs: context.clock.now() }
  switch (resource) {
    case 'federatedrounds':
      return listCampaignNodes(context.campaigns.get(uid), listing)
    case 'edgemodels':
      return listModelNodes(getModel(context, request), listing)
    case 'deviceprofiles':
      return listProfileNodes(context.collectors, listing)
  }
}
