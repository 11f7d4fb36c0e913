// What all clients of the aggregated API share: its paths, and the explanation of a failed request.
import { API_GROUP, API_SERVICE_NAME, API_VERSION } from '#federation/wire/subresources.ts'
import type { ApiError } from '../kube/errors.ts'
import { objectPath, type Query, withQuery } from '../kube/paths.ts'
import { edgeModels } from './custom-resources.ts'

const API_MISSING =
  `the cluster does not serve ${API_GROUP}: the operator is stopped, restarting or has withdrawn the API (see its log), ` +
  'the chart has api.enabled=false, or the installed release is too old'
const API_UNAVAILABLE = `the API server cannot reach the operator; see kubectl describe apiservice ${API_SERVICE_NAME}`

export interface SubresourceAddress {
  /** The kind's plural. */
  readonly resource: string
  readonly subresource: string
  readonly namespace: string
  readonly name: string
  readonly query: Query
}

export function getSubresourcePath({ resource, subresource, query, ...ref }: SubresourceAddress): string {
  const type = { ...edgeModels, plural: resource, apiVersion: `${API_GROUP}/${API_VERSION}` }
  return withQuery(objectPath(type, ref, subresource), query)
}

/** The API server answers for a missing group in plain text, or with a Status that names no object. */
export function isApiMissing({ status, reason, message }: ApiError): boolean {
  // eslint-disable-next-line tributary/no-message-parsing -- the API server gives this cause only in its message
  return status === 404 && (reason === 'Http404' || message.endsWith('could not find the requested resource'))
}

export function explainApiError(error: ApiError): string {
  if (isApiMissing(error)) return API_MISSING
  const { detail } = error
  if (error.status === 0) return `the request to the API server failed: ${detail}`
  if (error.status === 503 && ['Http503', 'ServiceUnavailable'].includes(error.reason))
    return `${API_UNAVAILABLE} (${detail})`
  if (error.status === 401) return `the API server did not accept the kubeconfig's credentials: ${detail}`
  // eslint-disable-next-line tributary/no-message-parsing -- the API server names the forbidden group in its message
  if (error.status === 403 && detail.includes(API_GROUP))
    return `${detail}; push and pull need the role edit in the namespace, and versions and nodes need view`
  return detail
}
