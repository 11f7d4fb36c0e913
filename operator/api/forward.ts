// Forwards an authorized request to the hub. The hub gets the UID that the API server has for the name at this moment,
// so a request never reaches an object of another namespace, or a deleted one of the same name.
import type { SubresourceResponse } from '#federation/wire/generated/tributary.ts'
import type { Resource, Subresource } from '#federation/wire/subresources.ts'
import type { SubresourceClient } from '../hub-client/subresource-client.ts'
import type { KubeClient } from '../kube/api.ts'
import type { KubeObject, ResourceType } from '../kube/types.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '../runtime/custom-resources.ts'
import { failure, unavailable } from './errors.ts'

export const RESOURCE_TYPES: Record<Resource, ResourceType<KubeObject>> = {
  federatedrounds: federatedRounds,
  edgemodels: edgeModels,
  deviceprofiles: deviceProfiles,
}

export interface ForwardContext {
  readonly client: KubeClient
  readonly hub: SubresourceClient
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
  { client, hub }: ForwardContext,
  target: Target,
  { user, query, readBody }: UserRequest,
): Promise<SubresourceResponse> {
  const { uid, ...parameters } = query
  const object = await resolveObject(client, target, uid)
  const modelUid = object.metadata.uid ?? ''
  return hub.call({ modelUid, subresource: target.subresource, user, parameters, body: await readBody() })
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
