// Answers authenticated requests of the aggregated API. Discovery needs nothing but this process. A request for a
// subresource is authorized by the API server, and then forwarded to the hub.
import type { IncomingMessage } from 'node:http'
import type { SubresourceResponse } from '#federation/wire/generated/tributary.ts'
import {
  API_GROUP,
  API_PATH,
  API_VERSION,
  isSubresource,
  MAX_TRANSFER_BYTES,
  type Subresource,
  SUBRESOURCES,
} from '#federation/wire/subresources.ts'
import { readStreamBounded } from '#lib/files/bounded.ts'
import type { SubresourceClient } from '../hub-client/subresource-client.ts'
import type { KubeClient } from '../kube/api.ts'
import { ApiError } from '../kube/errors.ts'
import { type KubeObject, resourceType } from '../kube/types.ts'
import { edgeModels } from '../runtime/custom-resources.ts'
import type { User } from './front-proxy.ts'

export interface RouteContext {
  readonly client: KubeClient
  readonly hub: SubresourceClient
}

interface Target {
  readonly namespace: string
  readonly name: string
  readonly subresource: Subresource
}

const accessReviews = resourceType<KubeObject & { spec: object; status?: { allowed?: boolean } }>({
  apiVersion: 'authorization.k8s.io/v1',
  kind: 'SubjectAccessReview',
  plural: 'subjectaccessreviews',
  namespaced: false,
})

const NAME = '([a-z0-9]+(?:(?:-+|\\.)[a-z0-9]+)*)'
const TARGET = new RegExp(`^/namespaces/${NAME}/${edgeModels.plural}/${NAME}/([a-z]+)$`)
const METHODS = { get: 'GET', create: 'POST' }

/** Lists only subresources, so `kubectl get edgemodels` stays unambiguous and no controller tries to list anything. */
const DISCOVERY = {
  kind: 'APIResourceList',
  apiVersion: 'v1',
  groupVersion: `${API_GROUP}/${API_VERSION}`,
  resources: Object.entries(SUBRESOURCES).map(([name, { kind, verb }]) => ({
    ...{ name: `${edgeModels.plural}/${name}`, singularName: '' },
    ...{ namespaced: true, kind, verbs: [verb] },
  })),
}

export function isDiscovery({ url = '' }: IncomingMessage): boolean {
  return url.split('?')[0] === API_PATH
}

export function toJsonResponse(value: object): SubresourceResponse {
  return { contentType: 'application/json', body: Buffer.from(JSON.stringify(value)) }
}

/** Throws ApiError. */
export async function route(
  { client, hub }: RouteContext,
  request: IncomingMessage,
  user: User,
): Promise<SubresourceResponse> {
  if (isDiscovery(request)) return toJsonResponse(DISCOVERY)
  const { pathname, searchParams } = new URL(request.url ?? '', 'https://localhost')
  const target = parseTarget(pathname, request.method)
  await authorize(client, user, target)
  // `timeout` is the API server's parameter; kubectl adds it.
  const { uid, timeout: _, ...parameters } = Object.fromEntries(searchParams)
  const modelUid = await resolveModel(client, target, uid)
  const body = await readBody(request)
  return hub.call({ modelUid, subresource: target.subresource, user: user.user, parameters, body })
}

function parseTarget(path: string, method: string | undefined): Target {
  const match = path.startsWith(API_PATH) ? TARGET.exec(path.slice(API_PATH.length)) : undefined
  const [, namespace = '', name = '', subresource = ''] = match ?? []
  if (!isSubresource(subresource))
    throw failure(404, 'PathUnknown', `${path.slice(0, 600)} is not a subresource of an EdgeModel`)
  const expected = METHODS[SUBRESOURCES[subresource].verb]
  if (method !== expected) throw failure(405, 'MethodNotAllowed', `${subresource} takes only ${expected}`)
  return { namespace, name, subresource }
}

/** The API server has asked the same question, but a front proxy with the same certificate authority may not have. */
async function authorize(client: KubeClient, user: User, target: Target): Promise<void> {
  const { verb } = SUBRESOURCES[target.subresource]
  const resource = { group: API_GROUP, version: API_VERSION, resource: edgeModels.plural }
  const { apiVersion, kind } = accessReviews
  const spec = { ...user, resourceAttributes: { ...resource, ...target, verb } }
  const review = await client
    .create(accessReviews, { apiVersion, kind, metadata: { name: '' }, spec })
    .catch(unavailable)
  if (review.status?.allowed === true) return
  const what = `resource "${edgeModels.plural}/${target.subresource}" in API group "${API_GROUP}"`
  const message = `User "${user.user}" cannot ${verb} ${what} in the namespace "${target.namespace}"`
  throw failure(403, 'Forbidden', message)
}

/** @param expectedUid keeps a transfer from continuing with another object of the same name */
async function resolveModel(
  client: KubeClient,
  { namespace, name }: Target,
  expectedUid: string | undefined,
): Promise<string> {
  const model = await client.get(edgeModels, { namespace, name }).catch(unavailable)
  const { uid, deletionTimestamp } = model?.metadata ?? {}
  if (!uid) throw failure(404, 'NotFound', `EdgeModel ${name} not found in namespace ${namespace}`)
  if (deletionTimestamp) throw failure(409, 'Conflict', `EdgeModel ${name} is being deleted`)
  if ((expectedUid ?? uid) === uid) return uid
  throw failure(409, 'Conflict', `EdgeModel ${name} was deleted and created again; repeat the command`)
}

async function readBody(request: IncomingMessage): Promise<Buffer> {
  const message = `a request may have at most ${MAX_TRANSFER_BYTES} bytes; send the file in chunks`
  if (Number(request.headers['content-length']) > MAX_TRANSFER_BYTES)
    throw failure(413, 'RequestEntityTooLarge', message)
  return readStreamBounded(request, MAX_TRANSFER_BYTES).catch(() => {
    throw failure(503, 'RequestIncomplete', `the request was cut off; ${message}`)
  })
}

/** The status of the operator's own request must not be mistaken for the user's. */
function unavailable(cause: unknown): never {
  const message = 'a request of the operator to the API server failed; see its log'
  throw new ApiError({ status: 503, reason: 'InternalError', message, cause })
}

function failure(status: number, reason: string, message: string): ApiError {
  return new ApiError({ status, reason, message })
}
