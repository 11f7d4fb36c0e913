// Rejects calls and requests when no connection slot is free, with a retry delay: gRPC pushback or HTTP Retry-After.
import { ServerInterceptingCall, type Metadata, type ServerInterceptor } from '@grpc/grpc-js'
import type { RequestListener } from 'node:http'
import { PUSHBACK_TRAILER } from '#federation/wire/names.ts'
import { HUB, RequestError } from '../errors.ts'
import { clientOf, type Connections } from './connections.ts'
import { toServiceError } from './grpc.ts'
import { sendProblem } from './http.ts'

/** Each retry costs a TLS handshake. Earlier retries by thousands of clients would starve the connected ones. */
const COME_BACK_S = 60

export interface TurnAwayOptions {
  readonly connections: Connections
  /** gRPC method paths exempt from the connection limit. */
  readonly always: ReadonlySet<string>
  /** This server's name in messages. Defaults to the hub. */
  readonly self?: string | undefined
}

export function callsWithPlace({ connections, always, self }: TurnAwayOptions): ServerInterceptor {
  return ({ path }, call) => {
    const claim = always.has(path) ? 'always' : 'stream'
    if (connections.claim(clientOf(call.getConnectionInfo()), claim)) return new ServerInterceptingCall(call)
    const { code, details, metadata } = toServiceError(full(self))
    metadata.set(PUSHBACK_TRAILER, String(COME_BACK_S * 1000))
    const refuse = (_received: Metadata): void => call.sendStatus({ code, details, metadata })
    return new ServerInterceptingCall(call, { start: (next) => next({ onReceiveMetadata: refuse }) })
  }
}

export function requestsWithPlace(
  { connections, self }: TurnAwayOptions,
  onRequest: RequestListener,
): RequestListener {
  return (request, response) => {
    if (connections.claim(clientOf(request.socket), 'request')) onRequest(request, response)
    else sendProblem({ request, response }, full(self))
  }
}

function full(self = HUB): RequestError {
  const message = `${self} has reached the connection limit for its memory; retry in ${COME_BACK_S} s`
  return new RequestError('unavailable', 'NoPlaceFree', message, {
    'retry-after': String(COME_BACK_S),
    connection: 'close',
  })
}
