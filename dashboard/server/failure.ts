import type { Failure } from '../api.ts'

const STATUS = {
  Invalid: 400,
  Unauthorized: 401,
  Forbidden: 403,
  NotFound: 404,
  Changed: 409,
  Unavailable: 502,
  Loading: 503,
} as const satisfies Record<Failure['reason'], number>

/** Ends a request. Its message is shown to the user. */
export class RequestError extends Error {
  override readonly name = 'RequestError'
  readonly reason: Failure['reason']
  readonly status: (typeof STATUS)[Failure['reason']]

  constructor(reason: Failure['reason'], message: string) {
    super(message)
    this.reason = reason
    this.status = STATUS[reason]
  }
}
