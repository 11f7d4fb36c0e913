import { ReasonedError } from '#util/errors.ts'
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
export class RequestError extends ReasonedError<Failure['reason']> {
  override readonly name = 'RequestError'

  get status(): (typeof STATUS)[Failure['reason']] {
    return STATUS[this.reason]
  }
}
