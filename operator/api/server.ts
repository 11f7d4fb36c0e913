// The HTTPS server of the aggregated API. It refuses every request until it is given the front proxy's settings.
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { SubresourceResponse } from '#federation/wire/generated/tributary.ts'
import { getErrorMessage } from '#util/errors.ts'
import { ApiError } from '../kube/errors.ts'
import type { Logger } from '../kube/types.ts'
import { authenticate, type FrontProxy, type User } from './front-proxy.ts'
import type { ForwardContext } from './forward.ts'
import { isDiscovery, route, toJsonResponse } from './routes.ts'

/** Bounds the memory for request and response bodies. Discovery is exempt. */
const MAX_REQUESTS = 32
/** The API server's own limit. */
const REQUEST_TIMEOUT_MS = 60_000
/** Longer than Go's 90 s, so that the API server never reuses a connection that is being closed. */
const KEEPALIVE_MS = 120_000
/** The API server's own limit. Each of a user's groups is a header. */
const MAX_HEADER_BYTES = 2 ** 20

export interface ApiServerOptions extends ForwardContext {
  readonly port: number
  readonly tls: { readonly cert: string; readonly key: string }
  readonly log: Logger
}

export interface SubresourceServer {
  readonly port: number
  /** Closes all connections if the certificate authority has changed. */
  trust(proxy: FrontProxy | undefined): void
  close(): Promise<void>
}

export async function startSubresourceServer(options: ApiServerOptions): Promise<SubresourceServer> {
  let proxy: FrontProxy | undefined
  let running = 0
  const identify = logRejections((request) => authenticate(request, proxy), options.log)
  const answer = async (request: IncomingMessage): Promise<SubresourceResponse> => {
    const user = identify(request)
    if (running >= MAX_REQUESTS && !isDiscovery(request))
      throw new ApiError({ status: 429, reason: 'TooManyRequests', message: 'the operator is busy' })
    running += 1
    return route(options, request, user).finally(() => (running -= 1))
  }
  const timeouts = { requestTimeout: REQUEST_TIMEOUT_MS, keepAliveTimeout: KEEPALIVE_MS }
  const tls = { ...options.tls, requestCert: true, rejectUnauthorized: false, handshakeTimeout: 10_000 }
  const server = createServer(
    { ...tls, ...timeouts, maxHeaderSize: MAX_HEADER_BYTES },
    (request, response) => {
      answer(request).then(
        (result) => send(response, 200, result),
        (error: unknown) => sendFailure(response, error, options.log),
      )
    },
  )
  server.maxHeadersCount = 0
  // Unlike closeAllConnections(), this includes connections in their handshake.
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    sockets.add(socket.once('close', () => sockets.delete(socket)))
  })
  const disconnect = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  await once(server.listen(options.port), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    trust: (next) => {
      if (next && next.authority !== proxy?.authority) {
        server.setSecureContext({ ...options.tls, ca: next.authority })
        disconnect()
      }
      proxy = next
    },
    close: async () => {
      const closed = once(server.close(), 'close')
      disconnect()
      await closed
    },
  }
}

/** The API server reports only the status of a failed check. Each cause is logged once, so nobody can flood the log. */
function logRejections(identify: (request: IncomingMessage) => User, log: Logger): typeof identify {
  const logged = new Set<string>()
  return (request) => {
    try {
      return identify(request)
    } catch (error) {
      const detail = getErrorMessage(error)
      if (!logged.has(detail))
        log.warn({ detail }, 'rejected an unauthenticated request to the aggregated API')
      logged.add(detail)
      throw error
    }
  }
}

function send(response: ServerResponse, status: number, { contentType, body }: SubresourceResponse): void {
  response.writeHead(status, { 'content-type': contentType, 'content-length': body.byteLength }).end(body)
}

/** Responds with a Kubernetes Status. */
function sendFailure(response: ServerResponse, error: unknown, log: Logger): void {
  const internal = {
    status: 500,
    reason: 'InternalError',
    message: 'internal error in the operator; see its log',
  }
  const { status: code, reason, message } = error instanceof ApiError ? error : internal
  if (reason === internal.reason) log.error({ err: error }, 'a request of the aggregated API failed')
  if (code === 401) response.setHeader('connection', 'close')
  // client-go retries a 429 only if it has this header.
  if (code === 429) response.setHeader('retry-after', '1')
  const status = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', code, reason, message }
  send(response, code, toJsonResponse(status))
}
