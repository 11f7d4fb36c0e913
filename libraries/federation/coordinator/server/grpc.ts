// Authentication and error handling shared by the gRPC services.
import { Metadata, type sendUnaryData, type ServerUnaryCall, type ServiceError } from '@grpc/grpc-js'
import type { Readable } from 'node:stream'
import type { Logger } from 'pino'
import { REASON_TRAILER } from '#federation/wire/protocol.ts'
import { RequestError, toRequestError } from '../errors.ts'
import type { Authenticator } from './identity.ts'
import type { ReviewedIdentity } from './identity.ts'

export function getAuthorization(metadata: Metadata): string | undefined {
  const value = metadata.get('authorization')[0]
  return typeof value === 'string' ? value : undefined
}

export function toServiceError(
  error: unknown,
  self?: string,
): Pick<ServiceError, 'code' | 'details' | 'metadata'> {
  const requestError = toRequestError(error, self)
  const metadata = new Metadata()
  metadata.set(REASON_TRAILER, requestError.reason)
  return { code: requestError.grpcCode, details: requestError.message, metadata }
}

export interface CallContext {
  readonly identities: Pick<Authenticator, 'identify'>
  readonly logger: Logger
  /** This server's name in messages. Defaults to the hub. */
  readonly self?: string
}

interface AnyCall {
  readonly metadata: Metadata
  getPath(): string
}

/** Creates a unary method. Its async handler receives the caller's identity and the request. */
export function unary<Request, Response>(
  context: CallContext,
  handler: (request: Request, identity: ReviewedIdentity) => Promise<Response>,
): (call: ServerUnaryCall<Request, Response>, callback: sendUnaryData<Response>) => void {
  return handleCall(context, (call, identity) => handler(call.request, identity))
}

/** A method with a single response. The handler reads the request messages from the call itself. */
export function handleCall<Call extends AnyCall, Response>(
  { identities, logger, self }: CallContext,
  handler: (call: Call, identity: ReviewedIdentity) => Promise<Response>,
): (call: Call, callback: sendUnaryData<Response>) => void {
  return (call, callback) => {
    const answer = async (): Promise<Response> =>
      handler(call, await identities.identify(getAuthorization(call.metadata)))
    answer().then(
      (response) => callback(null, response),
      (error: unknown) => {
        logUnexpected(logger, error, call.getPath())
        callback(toServiceError(error, self))
      },
    )
  }
}

export function logUnexpected(logger: Logger, error: unknown, path: string): void {
  if (!(error instanceof RequestError)) logger.error({ err: error, path }, 'gRPC call failed')
}

/** Whether the client has disconnected. TypeScript would wrongly narrow the flag if callers read it directly. */
export function isCancelled(call: { readonly cancelled: boolean }): boolean {
  return call.cancelled
}

/** Iterates over the messages. Leaving the loop keeps the stream open, so an error status can still be sent. */
export function readMessages<T>(call: Readable): AsyncIterable<T> {
  return call.iterator({ destroyOnReturn: false }) as AsyncIterable<T>
}

interface WritableStream {
  readonly destroyed: boolean
  emit(event: 'error', error: Partial<ServiceError>): boolean
}

export function endWithError(call: WritableStream, error: unknown, self?: string): void {
  if (!call.destroyed) call.emit('error', toServiceError(error, self))
}
