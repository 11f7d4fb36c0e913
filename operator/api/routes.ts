// Answers authenticated requests of the aggregated API. Discovery needs nothing but this process. A request for a
// subresource is authorized by the API server, and then forwarded to the hub.
import type { IncomingMessage } from 'node:http'
import type { SubresourceResponse } from '#federation/wire/generated/tributary.ts'
import {
  API_GROUP,
  API_PATH,
  API_VERSION,
  findSubresource,
  MAX_TRANSFER_BYTES,
  SUBRESOURCES,
} from '#federation/wire/subresources.ts'
import { readStreamBounded } from '#util/files/bounded.ts'
import type { KubeClient } from '../kube/api.ts'
import { type KubeObject, resourceType } from '../kube/types.ts'
import { failure, unavailable } from './errors.ts'
import { forward, type ForwardContext, RESOURCE_TYPES, type Target } from './forward.ts'
import type { User } from './front-proxy.ts'

const accessReviews = resourceType<KubeObject & { spec: object; status?: { allowed?: boolean } }>({
  apiVersion: 'authorization.k8s.io/v1',
  kind: 'SubjectAccessReview',
  plural: 'subjectaccessreviews',
  namespaced: false,
})

const NAME = '([a-z0-9]+(?:(?:-+|\\.)[a-z0-9]+)*)'
const TARGET = new RegExp(`^/namespaces/${NAME}/([a-z]+)/${NAME}/([a-z]+)$`)
const METHODS = { get: 'GET', create: 'POST' }

/** Lists only subresources, so `kubectl get edgemodels` stays unambiguous and no controller tries to list anything. */
const DISCOVERY = {
  kind: 'APIResourceList',
  apiVersion: 'v1',
  groupVersion: `${API_GROUP}/${API_VERSION}`,
  resources: Object.entries(SUBRESOURCES).flatMap(([name, { resources, kind, verb }]) =>
    resources.map((resource) => ({
      name: `${resource}/${name}`,
      singularName: '',
      namespaced: true,
      kind: `${RESOURCE_TYPES[resource].kind}${kind}`,
      verbs: [verb],
    })),
  ),
}

export function isDiscovery({ url = '' }: IncomingMessage): boolean {
  return url.split('?')[0] === API_PATH
}

export function toJsonResponse(value: object): SubresourceResponse {
  return { contentType: 'application/json', body: Buffer.from(JSON.stringify(value)) }
}

/** Throws ApiError. */
export async function route(
  context: ForwardContext,
  request: IncomingMessage,
  user: User,
): Promise<SubresourceResponse> {
  if (isDiscovery(request)) return toJsonResponse(DISCOVERY)
  const { pathname, searchParams } = new URL(request.url ?? '', 'https://localhost')
  const target = parseTarget(pathname, request.method)
  await authorize(context.client, user, target)
  // `timeout` is the API server's parameter; kubectl adds it.
  const { timeout: _, ...query } = Object.fromEntries(searchParams)
  return forward(context, target, { user: user.user, query, readBody: () => readBody(request) })
}

function parseTarget(path: string, method: string | undefined): Target {
  const match = path.startsWith(API_PATH) ? TARGET.exec(path.slice(API_PATH.length)) : undefined
  const [, namespace = '', resource = '', name = '', subresource = ''] = match ?? []
  const found = findSubresource(resource, subresource)
  if (!found)
    throw failure(404, 'PathUnknown', `${path.slice(0, 600)} is not a subresource that this release serves`)
  const expected = METHODS[SUBRESOURCES[found.subresource].verb]
  if (method !== expected) throw failure(405, 'MethodNotAllowed', `${subresource} takes only ${expected}`)
  return { namespace, name, ...found }
}

/** The API server has asked the same question, but a front proxy with the same certificate authority may not have. */
async function authorize(client: KubeClient, user: User, target: Target): Promise<void> {
  const { verb } = SUBRESOURCES[target.subresource]
  const { apiVersion, kind } = accessReviews
  const spec = { ...user, resourceAttributes: { group: API_GROUP, version: API_VERSION, ...target, verb } }
  const review = await client
    .create(accessReviews, { apiVersion, kind, metadata: { name: '' }, spec })
    .catch(unavailable)
  if (review.status?.allowed === true) return
  const what = `resource "${target.resource}/${target.subresource}" in API group "${API_GROUP}"`
  const message = `User "${user.user}" cannot ${verb} ${what} in the namespace "${target.namespace}"`
  throw failure(403, 'Forbidden', message)
}

async function readBody(request: IncomingMessage): Promise<Buffer> {
  const message = `a request may have at most ${MAX_TRANSFER_BYTES} bytes; send the file in chunks`
  if (Number(request.headers['content-length']) > MAX_TRANSFER_BYTES)
    throw failure(413, 'RequestEntityTooLarge', message)
  return readStreamBounded(request, MAX_TRANSFER_BYTES).catch(() => {
    throw failure(503, 'RequestIncomplete', `the request was cut off; ${message}`)
  })
}
