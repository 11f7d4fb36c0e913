// Reads the read-only subresources of the aggregated API: an object's nodes, and a model's versions. It does not retry,
// because its callers poll.
import type { z } from 'zod'
import { NODE_PAGES, type NodePages, type NodeQuery } from '#federation/wire/node-pages.ts'
import { VersionPage } from '#federation/wire/subresources.ts'
import { ReasonedError } from '#util/errors.ts'
import { ApiError } from '../kube/errors.ts'
import type { Transport } from '../kube/transport.ts'
import {
  explainApiError,
  getSubresourcePath,
  isApiMissing,
  type SubresourceAddress,
} from './subresource-requests.ts'

/** Longer than the operator waits for the hub, so that the operator's explanation arrives. */
const TIMEOUT_MS = 25_000
const MAX_RESPONSE_BYTES = 4 * 2 ** 20

export interface DetailRef {
  readonly namespace: string
  readonly name: string
  /** If set, another object of the same name is reported as `NotFound`. */
  readonly uid?: string | undefined
}

export interface VersionQuery {
  readonly before?: number | undefined
  readonly limit?: number | undefined
}

/** Both methods throw DetailError. */
export interface DetailReader {
  nodes<Plural extends keyof NodePages>(
    plural: Plural,
    ref: DetailRef,
    query?: NodeQuery,
  ): Promise<NodePages[Plural]>
  versions(ref: DetailRef, query?: VersionQuery): Promise<VersionPage>
}

export type DetailFailure =
  /** The user lacks the right, or the API server rejects the credentials. */
  | 'Forbidden'
  /** The object does not exist, is being deleted, or has another UID. */
  | 'NotFound'
  | 'BadRequest'
  /** The aggregated API is off, or the API server or the operator does not answer. */
  | 'ApiUnavailable'
  | 'HubUnavailable'
  /** The operator or the hub is from another release. */
  | 'Outdated'
  /** The campaign has ended, and the hub has no data of it. */
  | 'CampaignEnded'

/** The message is written for the user. */
export class DetailError extends ReasonedError<DetailFailure> {
  override readonly name = 'DetailError'
}

export interface DetailRequest extends SubresourceAddress {
  readonly resource: keyof NodePages
  readonly subresource: 'nodes' | 'versions'
}

/** Asks the API server with the transport's credentials. */
export function createDetailReader(transport: Transport): DetailReader {
  return toDetailReader(async (request) =>
    transport.json(
      { method: 'GET', path: getSubresourcePath(request), timeoutMs: TIMEOUT_MS },
      MAX_RESPONSE_BYTES,
    ),
  )
}

/** @param send returns the parsed JSON, or throws ApiError */
export function toDetailReader(send: (request: DetailRequest) => Promise<unknown>): DetailReader {
  const read = async (schema: z.ZodType, request: DetailRequest): Promise<unknown> => {
    const result = schema.safeParse(await send(request).catch(throwDetailError))
    if (result.success) return result.data
    const field = result.error.issues[0]?.path.join('.') ?? ''
    const message = `the hub's answer has an invalid field "${field}": use the CLI of the cluster's release`
    throw new DetailError('Outdated', message, { cause: result.error })
  }
  return {
    nodes: async (resource, { namespace, name, uid }, query) =>
      (await read(NODE_PAGES[resource], {
        resource,
        subresource: 'nodes',
        namespace,
        name,
        query: { ...query, uid },
      })) as NodePages[typeof resource],
    versions: async ({ namespace, name, uid }, query) =>
      (await read(VersionPage, {
        resource: 'edgemodels',
        subresource: 'versions',
        namespace,
        name,
        query: { ...query, uid },
      })) as VersionPage,
  }
}

const FAILURE_BY_REASON: Partial<Record<string, DetailFailure>> = {
  HubUnavailable: 'HubUnavailable',
  ModelUnknown: 'HubUnavailable',
  HubOutdated: 'Outdated',
  CampaignEnded: 'CampaignEnded',
}
const FAILURE_BY_STATUS: Partial<Record<number, DetailFailure>> = {
  400: 'BadRequest',
  401: 'Forbidden',
  403: 'Forbidden',
  404: 'NotFound',
  409: 'NotFound',
}

function throwDetailError(error: unknown): never {
  if (!(error instanceof ApiError)) throw error
  const failure = isApiMissing(error)
    ? undefined
    : (FAILURE_BY_REASON[error.reason] ?? FAILURE_BY_STATUS[error.status])
  throw new DetailError(failure ?? 'ApiUnavailable', explainApiError(error), { cause: error })
}
