// Forwards an authorized request to the hub. The hub gets the UID that the API server has for the name at this moment,
// so a request never reaches an object of another namespace, or a deleted one of the same name.
import type { SubresourceResponse } from '#federation/wire/generated/tributary.ts'
import { ListingCache } from '#federation/wire/listing-cache.ts'
import { MAX_MESSAGE_BYTES } from '#federation/wire/protocol.ts'
import type { Resource, Subresource } from '#federation/wire/subresources.ts'
import type { WallClock } from '#util/clock.ts'
import { memoize } from '#util/memoize.ts'
import type { SubresourceClient } from '../hub-client/subresource-client.ts'
import type { KubeClient } from '../kube/api.ts'
import type { KubeObject, ResourceType } from '../kube/types.ts'
import type { Caches } from '../runtime/caches.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '../runtime/custom-resources.ts'
import { addCampaignNames } from './campaign-names.ts'
import { failure, unavailable } from './errors.ts'
import { buildRoster, type RosterSources } from './roster/roster.ts'

/** Leaves room for the rest of the request. */
const MAX_ROSTER_BYTES = MAX_MESSAGE_BYTES - 2 ** 18

export const RESOURCE_TYPES: Record<Resource, ResourceType<KubeObject>> = {
  federatedrounds: federatedRounds,
  edgemodels: edgeModels,
  deviceprofiles: deviceProfiles,
}

export interface ForwardContext {
  readonly client: KubeClient
  readonly hub: SubresourceClient
  readonly clock: WallClock
  /** Undefined until the caches have started. */
  readonly getCaches: () => (RosterSources['caches'] & Pick<Caches, 'campaigns'>) | undefined
  readonly collector?: RosterSources['collector']
}

export interface Target {
  readonly namespace: string
  readonly resource: Resource
  readonly name: string
  readonly subresource: Subresource
}

interface UserRequest {
  readonly user: string
  readonly query: Readonly<Record<string, string>>
  readonly readBody: () => Promise<Buffer>
}

/** Throws ApiError. */
export async function forward(
  context: ForwardContext,
  target: Target,
  { user, query, readBody }: UserRequest,
): Promise<SubresourceResponse> {
  const { uid, ...parameters } = query
  const object = await resolveObject(context.client, target, uid)
  const { namespace, resource, subresource } = target
  const response = await context.hub.call({
    namespace,
    resource,
    modelUid: object.metadata.uid ?? '',
    subresource,
    user,
    parameters,
    body: await readBody(),
    roster: subresource === 'nodes' ? serializeRoster(context, resource, object) : undefined,
  })
  if (subresource !== 'versions') return response
  const campaigns = context.getCaches()?.campaigns.list(({ metadata }) => metadata.namespace === namespace)
  return { ...response, body: addCampaignNames(response.body, campaigns ?? []) }
}

const getRosters = memoize((_: ForwardContext) => new ListingCache<{ nodes: number; json: string }>())

function serializeRoster(context: ForwardContext, resource: Resource, object: KubeObject): string {
  const caches = context.getCaches()
  if (!caches || Object.values(caches).some(({ synced }) => !synced))
    throw failure(503, 'OperatorStarting', 'the operator is starting and has not listed the nodes yet')
  const sources = { caches, collector: context.collector, nowMs: context.clock.now() }
  const { json } = getRosters(context).get(object.metadata.uid ?? '', () => {
    const roster = buildRoster(sources, resource, object)
    return {
      nodes: roster.groups.reduce((sum, { nodes }) => sum + nodes.length, 0),
      json: JSON.stringify(roster),
    }
  })
  if (Buffer.byteLength(json) <= MAX_ROSTER_BYTES) return json
  const message = `the object selects too many nodes to list: their names exceed ${MAX_ROSTER_BYTES} bytes`
  throw failure(413, 'TooManyNodes', message)
}

/** @param expectedUid keeps a transfer or a listing from continuing with another object of the same name */
async function resolveObject(
  client: KubeClient,
  { namespace, resource, name }: Target,
  expectedUid: string | undefined,
): Promise<KubeObject> {
  const type = RESOURCE_TYPES[resource]
  const object = await client.get(type, { namespace, name }).catch(unavailable)
  if (!object) throw failure(404, 'NotFound', `${type.kind} ${name} not found in namespace ${namespace}`)
  const { uid, deletionTimestamp } = object.metadata
  if (deletionTimestamp) throw failure(409, 'Conflict', `${type.kind} ${name} is being deleted`)
  if ((expectedUid ?? uid) === uid) return object
  throw failure(409, 'Conflict', `${type.kind} ${name} was deleted and created again; repeat the command`)
}
