// Errors that are safe to return to clients. Any other error is logged, and the client gets a generic message.
import { status } from '@grpc/grpc-js'
import type * as z from 'zod'
import { isDiskFull } from '#util/files/disk-errors.ts'
import { ModelRejectedError } from './compiler.ts'

const CODES = {
  invalid: { grpc: status.INVALID_ARGUMENT, http: 400 },
  unauthenticated: { grpc: status.UNAUTHENTICATED, http: 401 },
  forbidden: { grpc: status.PERMISSION_DENIED, http: 403 },
  missing: { grpc: status.NOT_FOUND, http: 404 },
  method: { grpc: status.UNIMPLEMENTED, http: 405 },
  conflict: { grpc: status.FAILED_PRECONDITION, http: 409 },
  gone: { grpc: status.FAILED_PRECONDITION, http: 410 },
  tooLarge: { grpc: status.RESOURCE_EXHAUSTED, http: 413 },
  range: { grpc: status.OUT_OF_RANGE, http: 416 },
  refused: { grpc: status.FAILED_PRECONDITION, http: 422 },
  unavailable: { grpc: status.UNAVAILABLE, http: 503 },
  diskFull: { grpc: status.RESOURCE_EXHAUSTED, http: 507 },
} as const

export type ErrorKind = keyof typeof CODES

export class RequestError extends Error {
  override name = 'RequestError'
  readonly kind: ErrorKind
  /** Machine-readable, in CamelCase. */
  readonly reason: string
  readonly headers: Readonly<Record<string, string>>

  constructor(kind: ErrorKind, reason: string, detail: string, headers: Record<string, string> = {}) {
    super(detail)
    this.kind = kind
    this.reason = reason
    this.headers = headers
  }

  get grpcCode(): status {
    return CODES[this.kind].grpc
  }

  get httpStatus(): number {
    return CODES[this.kind].http
  }
}

/** Rejects an invalid message with its first problem. `subject` names the message, such as "agent report". */
export function parseRequest<T>(schema: z.ZodType<T>, value: unknown, reason: string, subject: string): T {
  const result = schema.safeParse(value)
  if (result.success) return result.data
  const [issue] = result.error.issues
  const text = `${subject}: ${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'is invalid'}`
  throw new RequestError('invalid', reason, text)
}

export const HUB = 'the hub'

/** @param self this server's name in messages, such as "the edge controller of zone-a" */
export function toRequestError(error: unknown, self: string = HUB): RequestError {
  if (error instanceof RequestError) return error
  if (error instanceof ModelRejectedError) return new RequestError('refused', error.reason, error.message)
  if (isDiskFull(error)) {
    return new RequestError('diskFull', 'DiskFull', `the disk of ${self} is full`)
  }
  return new RequestError('unavailable', 'InternalError', `internal error in ${self}; see its log`)
}
