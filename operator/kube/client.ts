// KubeClient over HTTPS. Every request has a timeout and every response a size limit. A guarded client stops writing
// once the guard is lost, and aborts writes in flight.

import type { KubeConfig } from '@kubernetes/client-node'
import type {
  DeleteOptions,
  KubeClient,
  ListOptions,
  ListPage,
  TokenIssuer,
  TokenReviewStatus,
  WriteGuard,
} from './api.ts'
import { ApiError } from './errors.ts'
import type { KubeMetrics } from './metrics.ts'
import { collectionPath, objectPath, withQuery } from './paths.ts'
import { createTransport } from './transport.ts'
import type { Transport, TransportRequest } from './transport.ts'
import type { KubeObject, ObjectRef, ResourceType } from './types.ts'
import { openWatch } from './watch-stream.ts'

export type * from './api.ts'

/** Field manager for all of Tributary's writes. */
export const FIELD_MANAGER = 'tributary-operator'

export const PAGE_SIZE = 500

const JSON_TYPE = 'application/json'
const APPLY_TYPE = 'application/apply-patch+yaml'
const MERGE_TYPE = 'application/merge-patch+json'
const TABLE_TYPE = 'application/json;as=Table;g=meta.k8s.io;v=v1'

export interface KubeClientOptions {
  metrics: KubeMetrics
  userAgent?: string | undefined
  /** Timeout per request, including the response body. */
  timeoutMs?: number | undefined
  /** Size limit per response (one object or one list page). */
  maxResponseBytes?: number | undefined
}

export function createKubeClient(kubeConfig: KubeConfig, options: KubeClientOptions): KubeClient {
  const transport = createTransport(kubeConfig, options.userAgent ?? FIELD_MANAGER)
  return buildClient({
    transport,
    metrics: options.metrics,
    timeoutMs: options.timeoutMs ?? 30_000,
    maxResponseBytes: options.maxResponseBytes ?? 64 * 1024 * 1024,
  })
}

interface Context {
  transport: Transport
  metrics: KubeMetrics
  timeoutMs: number
  maxResponseBytes: number
  guard?: WriteGuard
}

type Request = Omit<TransportRequest, 'timeoutMs'>

function buildClient(context: Context): KubeClient {
  return {
    get: (type, ref) => getObject(context, type, ref),
    getResourceVersion: (type, ref) => getResourceVersion(context, type, ref),
    list: (type, options) => listPage(context, type, options ?? {}),
    listAll: (type, options) => listAll(context, type, options ?? {}),
    watch: (type, options) =>
      withMetrics(context, 'watch', type.plural, async () => {
        const { namespace, labelSelector, fieldSelector, resourceVersion, serverTimeoutSeconds } = options
        const path = withQuery(collectionPath(type, namespace), {
          watch: true,
          allowWatchBookmarks: true,
          resourceVersion,
          labelSelector,
          fieldSelector,
          timeoutSeconds: serverTimeoutSeconds,
        })
        const request = { method: 'GET', path, timeoutMs: context.timeoutMs, signal: options.signal }
        return openWatch(await context.transport.stream(request), options)
      }),
    getTokenIssuer: () => getTokenIssuer(context),
    reviewToken: (token, audiences) => reviewToken(context, token, audiences),
    create: (type, object) => {
      const path = withQuery(collectionPath(type, object.metadata.namespace), { fieldManager: FIELD_MANAGER })
      return write(context, 'create', type, { method: 'POST', path, body: json(object) })
    },
    replace: (type, object) => {
      const path = withQuery(objectPath(type, object.metadata), { fieldManager: FIELD_MANAGER })
      return write(context, 'replace', type, { method: 'PUT', path, body: json(object) })
    },
    apply: (type, object) => apply(context, type, object),
    applyStatus: (type, object) => apply(context, type, object, 'status'),
    mergePatch: (type, ref, patch) => {
      const path = withQuery(objectPath(type, ref), { fieldManager: FIELD_MANAGER })
      const body = { contentType: MERGE_TYPE, value: patch }
      return write(context, 'patch', type, { method: 'PATCH', path, body })
    },
    delete: (type, ref, options) => deleteObject(context, type, ref, options ?? {}),
    guardedBy: (guard) => buildClient({ ...context, guard }),
    withTimeout: (timeoutMs) => buildClient({ ...context, timeoutMs }),
    close: () => {
      context.transport.close()
    },
  }
}

function json(value: unknown): { contentType: string; value: unknown } {
  return { contentType: JSON_TYPE, value }
}

async function apply<T extends KubeObject>(
  context: Context,
  type: ResourceType<T>,
  object: KubeObject,
  subresource?: 'status',
): Promise<T> {
  const path = withQuery(objectPath(type, object.metadata, subresource), {
    fieldManager: FIELD_MANAGER,
    force: true,
  })
  const verb = subresource ? 'apply-status' : 'apply'
  const request = { method: 'PATCH', path, body: { contentType: APPLY_TYPE, value: object } }
  try {
    return await write(context, verb, type, request)
  } catch (error) {
    throw error instanceof ApiError && isApplyUidMismatch(error) ? asConflict(error) : error
  }
}

/** The server answers 422 if an applied UID differs from the object's. We treat that as a failed precondition. */
function isApplyUidMismatch({ status, message }: ApiError): boolean {
  // eslint-disable-next-line tributary/no-message-parsing -- the API server gives this cause only in its message
  return status === 422 && message.includes('metadata.uid: Invalid value')
}

function asConflict({ message, cause }: ApiError): ApiError {
  return new ApiError({ status: 409, reason: 'Conflict', message, cause })
}

async function getObject<T extends KubeObject>(
  context: Context,
  type: ResourceType<T>,
  ref: ObjectRef,
  form: Partial<Request> = {},
): Promise<T | undefined> {
  const request = { method: 'GET', path: objectPath(type, ref), ...form }
  try {
    return (await withMetrics(context, 'get', type.plural, () => requestJson(context, request))) as T
  } catch (error) {
    if (error instanceof ApiError && error.isNotFound) return undefined
    throw error
  }
}

/**
 * Gets the resourceVersion without downloading the object, by requesting the Table format. A metadata-only request
 * could be as large as the object, because `kubectl apply` stores a copy of the whole object in an annotation.
 */
async function getResourceVersion(
  context: Context,
  type: ResourceType<KubeObject>,
  ref: ObjectRef,
): Promise<string | undefined> {
  // With resourceVersion 0, the API server responds from its cache instead of reading etcd.
  const path = withQuery(objectPath(type, ref), { includeObject: 'None', resourceVersion: '0' })
  return (await getObject(context, type, ref, { path, accept: TABLE_TYPE }))?.metadata.resourceVersion
}

async function listPage<T extends KubeObject>(
  context: Context,
  type: ResourceType<T>,
  options: ListOptions,
): Promise<ListPage<T>> {
  const { labelSelector, fieldSelector, signal } = options
  const path = withQuery(collectionPath(type, options.namespace), {
    limit: options.limit ?? PAGE_SIZE,
    continue: options.continueToken,
    labelSelector,
    fieldSelector,
  })
  const body = await withMetrics(context, 'list', type.plural, () =>
    requestJson(context, { method: 'GET', path, signal }),
  )
  const list = body as { items?: T[] | null; metadata?: { resourceVersion?: string; continue?: string } }
  if (!list.metadata?.resourceVersion) throw malformedError(`list of ${type.plural} has no resourceVersion`)
  const page: ListPage<T> = {
    // The server omits apiVersion and kind from the list items of built-in resources.
    items: (list.items ?? []).map((item) => ({ ...item, apiVersion: type.apiVersion, kind: type.kind })),
    resourceVersion: list.metadata.resourceVersion,
  }
  return list.metadata.continue ? { ...page, continueToken: list.metadata.continue } : page
}

async function listAll<T extends KubeObject>(
  context: Context,
  type: ResourceType<T>,
  options: ListOptions,
): Promise<T[]> {
  const items: T[] = []
  let continueToken = options.continueToken
  do {
    const page = await listPage(context, type, { ...options, continueToken })
    items.push(...page.items)
    continueToken = page.continueToken
  } while (continueToken)
  return items
}

async function deleteObject(
  context: Context,
  type: ResourceType<KubeObject>,
  ref: ObjectRef,
  options: DeleteOptions,
): Promise<boolean> {
  const { uid, resourceVersion, gracePeriodSeconds } = options
  const preconditions = (uid ?? resourceVersion) ? { uid, resourceVersion } : undefined
  const value = {
    apiVersion: 'v1',
    kind: 'DeleteOptions',
    preconditions,
    propagationPolicy: 'Background',
    gracePeriodSeconds,
  }
  try {
    await write(context, 'delete', type, { method: 'DELETE', path: objectPath(type, ref), body: json(value) })
    return true
  } catch (error) {
    if (error instanceof ApiError && (error.isNotFound || isDeleteUidMismatch(error))) return false
    throw error
  }
}

/** The name now belongs to a different object, so the object that we meant to delete is already gone. */
function isDeleteUidMismatch(error: ApiError): boolean {
  // eslint-disable-next-line tributary/no-message-parsing -- the API server gives this cause only in its message
  return error.isConflict && /\bUID in (the )?precondition\b/.test(error.message)
}

async function reviewToken(context: Context, token: string, audiences: string[]): Promise<TokenReviewStatus> {
  const apiVersion = 'authentication.k8s.io/v1'
  const review = { apiVersion, kind: 'TokenReview', spec: { token, audiences } }
  const request = { method: 'POST', path: `/apis/${apiVersion}/tokenreviews`, body: json(review) }
  const body = await withMetrics(context, 'create', 'tokenreviews', () => requestJson(context, request))
  return (body as { status?: TokenReviewStatus }).status ?? {}
}

async function getTokenIssuer(context: Context): Promise<TokenIssuer> {
  const fetchJson = (path: string): Promise<unknown> =>
    withMetrics(context, 'get', 'openid', () => requestJson(context, { method: 'GET', path }))
  const { issuer } = (await fetchJson('/.well-known/openid-configuration')) as { issuer?: unknown }
  const { keys } = (await fetchJson('/openid/v1/jwks')) as { keys?: unknown }
  if (typeof issuer !== 'string' || !Array.isArray(keys))
    throw malformedError('OpenID discovery response has no issuer or no keys')
  return { issuer, keySet: { keys } }
}

async function write<T extends KubeObject>(
  context: Context,
  verb: string,
  type: ResourceType<T>,
  request: Request,
): Promise<T> {
  context.guard?.assertHeld()
  const guarded = { ...request, signal: context.guard?.signal }
  return (await withMetrics(context, verb, type.plural, () => requestJson(context, guarded))) as T
}

function requestJson(context: Context, request: Request): Promise<unknown> {
  return context.transport.json({ ...request, timeoutMs: context.timeoutMs }, context.maxResponseBytes)
}

async function withMetrics<T>(
  context: Context,
  verb: string,
  resource: string,
  work: () => Promise<T>,
): Promise<T> {
  try {
    const result = await work()
    context.metrics.requests.inc({ verb, resource, code: '2xx' })
    return result
  } catch (error) {
    const code = error instanceof ApiError ? String(error.status) : '0'
    context.metrics.requests.inc({ verb, resource, code })
    throw error
  }
}

function malformedError(message: string): ApiError {
  return new ApiError({ status: 0, reason: 'MalformedResponse', message })
}
