// The errors that the aggregated API returns to its users.
import { ApiError } from '../kube/errors.ts'

export function failure(status: number, reason: string, message: string): ApiError {
  return new ApiError({ status, reason, message })
}

/** The status of the operator's own request must not be mistaken for the user's. */
export function unavailable(cause: unknown): never {
  const message = 'a request of the operator to the API server failed; see its log'
  throw new ApiError({ status: 503, reason: 'InternalError', message, cause })
}
