// Rejects requests when no connection slot is free. Sends a retry delay as gRPC pushback or HTTP Retry-After.
import { ServerInterceptingCall, type Metadata, type ServerInterceptor } from '@grpc/grpc-js'
import type { RequestListener } from 'node:http'
import { PUSHBACK_TRAILER } from '#federation/wire/protocol.ts'
import { HUB, RequestError } from '../errors.ts'
import { toClientKey, type Connections } from './connections.ts'
import { toServiceError } from './grpc.ts'
import { sendProblem } from './http.ts'

/** Each retry costs a TLS handshake. With a shorter delay, retrying clients would starve the connected ones. */
const RETRY_AFTER_S = 60

export interface OverloadOptions {
  readonly connections: Connections
  /** gRPC method paths exempt from the connection limit. */
  readonly always: ReadonlySet<string>
  /** This server's name in messages. Defaults to the hub. */
  readonly self?: string | undefined
}

export function limitCalls({ connections, always, self }: OverloadOptions): ServerInterceptor {
  return ({ path }, call) => {
    const claim = always.has(path) ? 'always' : 'stream'
    if (connections.claim(toClientKey(call.getConnectionInfo()), claim))
      return new ServerInterceptingCall(call)
    const { code, details, metadata } = toServiceError(overloadedError(self))
    metadata.set(PUSHBACK_TRAILER, String(RETRY_AFTER_S * 1000))
    const reject = (_received: Metadata): void => call.sendStatus({ code, details, metadata })
    return new ServerInterceptingCall(call, { start: (next) => next({ onReceiveMetadata: reject }) })
  }
}

export function limitRequests(
  { connections, self }: OverloadOptions,
  onRequest: RequestListener,
): RequestListener {
  return (request, response) => {
    if (connections.claim(toClientKey(request.socket), 'request')) onRequest(request, response)
    else sendProblem({ request, response }, overloadedError(self))
  }
}

function overloadedError(self = HUB): RequestError {
  const message = `${self} has reached the connection limit for its memory; retry in ${RETRY_AFTER_S} s`
  return new RequestError('unavailable', 'NoPlaceFree', message, {
    'retry-after': String(RETRY_AFTER_S),
    connection: 'close',
  })
}
