// The errors of the twins API. The OpenAPI description is generated from this table.
import { ReasonedError } from '#util/errors.ts'

export const ERRORS = {
  BadRequest: { status: 400, when: 'A parameter is unknown, repeated or invalid.' },
  Unauthenticated: { status: 401, when: 'The token is missing, expired, invalid or for another audience.' },
  Forbidden: { status: 403, when: 'RBAC does not allow the caller to get these twins.' },
  NotFound: { status: 404, when: 'No such route, or no DeviceProfile of this name with a `report`.' },
  MethodNotAllowed: { status: 405, when: 'The method is not GET or HEAD.' },
  TooManyRequests: { status: 429, when: 'Too many requests or readers. Retry after Retry-After seconds.' },
  InternalError: { status: 500, when: "See the hub's log." },
  Unavailable: {
    status: 503,
    when: 'The API server cannot verify the caller, or the hub is stopping. Retry after Retry-After seconds.',
  },
} as const

export type Reason = keyof typeof ERRORS

/** Its message is sent to the caller. */
export class TwinsError extends ReasonedError<Reason> {
  override name = 'TwinsError'

  toJSON(): { reason: Reason; message: string } {
    return { reason: this.reason, message: this.message }
  }
}
