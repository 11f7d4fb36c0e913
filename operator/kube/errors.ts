// The error type for all API server failures: conflicts (409), transient (429, 5xx, no response) or permanent.

export interface ApiErrorInit {
  status: number
  reason: string
  message: string
  /** Precedes `message` in the error's message, for example "GET /api: 404 ". */
  prefix?: string
  retryAfterMs?: number | undefined
  causeTypes?: readonly string[] | undefined
  cause?: unknown
}

export class ApiError extends Error {
  override readonly name = 'ApiError'
  /** The HTTP status, or 0 if there was no usable response. */
  readonly status: number
  /**
   * `reason` of the API server's Status object. With `status` 0, it is ConnectionFailed, Timeout, ResponseTooLarge,
   * MalformedResponse, NotLeader or Aborted.
   */
  readonly reason: string
  /** The message without the request and the status. */
  readonly detail: string
  readonly retryAfterMs: number | undefined
  /** The `reason` of each entry in the Status object's `details.causes`. */
  readonly causeTypes: readonly string[]

  constructor(init: ApiErrorInit) {
    super((init.prefix ?? '') + init.message, init.cause === undefined ? undefined : { cause: init.cause })
    this.status = init.status
    this.reason = init.reason
    this.detail = init.message.trim()
    this.retryAfterMs = init.retryAfterMs
    this.causeTypes = init.causeTypes ?? []
  }

  /** The object was changed or created concurrently; reread it and retry. */
  get isConflict(): boolean {
    return this.status === 409
  }

  get isNotFound(): boolean {
    return this.status === 404
  }

  /** The resourceVersion or continue token has expired; relist. */
  get isExpired(): boolean {
    return this.status === 410
  }
}

/** Nothing can be created in a namespace that is being deleted. */
export function isNamespaceTerminating(error: unknown): boolean {
  return error instanceof ApiError && error.causeTypes.includes('NamespaceTerminating')
}

export function isConflict(error: unknown): boolean {
  return error instanceof ApiError && error.isConflict
}
