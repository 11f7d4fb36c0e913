// Forwards requests of the aggregated API to the hub. It has its own connection, so that file transfers do not delay
// the reconcilers.
import { Metadata, type ServiceError, status as Code } from '@grpc/grpc-js'
import { createHubClient, getErrorReason } from '#federation/wire/channel.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import {
  type SubresourceRequest,
  type SubresourceResponse,
  SubresourcesClient,
} from '#federation/wire/generated/tributary.ts'
import { ApiError } from '../kube/errors.ts'
import { type CallOptions, HubError } from './rpc.ts'

const TIMEOUT_MS = 20_000

const HTTP_STATUS: Partial<Record<Code, number>> = {
  [Code.INVALID_ARGUMENT]: 400,
  [Code.NOT_FOUND]: 404,
  [Code.FAILED_PRECONDITION]: 410,
  [Code.RESOURCE_EXHAUSTED]: 413,
  [Code.UNAVAILABLE]: 503,
}

export interface SubresourceClient {
  /** Throws an ApiError with the response for the user. */
  call(request: SubresourceRequest): Promise<SubresourceResponse>
  close(): void
}

export function createSubresourceClient(
  { endpoint, diagnose }: Pick<CallOptions, 'diagnose'> & { endpoint: HubEndpoint },
  now: () => number,
): SubresourceClient {
  let current: SubresourcesClient | undefined
  return {
    call: (request) =>
      new Promise((resolve, reject) => {
        const client = (current ??= createHubClient(SubresourcesClient, endpoint))
        client.call(request, new Metadata(), { deadline: now() + TIMEOUT_MS }, (error, response) => {
          // A failed channel would hang in its connection attempt or wait out its backoff.
          if (error && getErrorReason(error) === undefined && current === client) {
            current = undefined
            client.close()
          }
          if (error) reject(toApiError(error, diagnose))
          else resolve(response)
        })
      }),
    close: () => current?.close(),
  }
}

function toApiError(error: ServiceError, diagnose: CallOptions['diagnose']): ApiError {
  const reason = getErrorReason(error)
  const status = reason === 'DiskFull' ? 507 : HTTP_STATUS[error.code]
  if (reason === 'HubOutdated') {
    const message = 'the hub is older than the operator; wait until the upgrade has finished'
    return new ApiError({ status: 503, reason: 'HubOutdated', message })
  }
  if (reason !== undefined && status !== undefined)
    return new ApiError({ status, reason, message: error.details })
  const message = `the hub is unavailable: ${new HubError(error, diagnose).message}`
  return new ApiError({ status: 503, reason: 'HubUnavailable', message })
}
