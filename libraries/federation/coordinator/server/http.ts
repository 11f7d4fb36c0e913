// Routes HTTP requests and returns errors as application/problem+json.
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import type { Logger } from 'pino'
import { MAX_CHUNK_BYTES } from '#federation/wire/protocol.ts'
import { RequestError, toRequestError } from '../errors.ts'

export interface Exchange {
  readonly request: IncomingMessage
  readonly response: ServerResponse
}

export interface UpdateKey {
  readonly campaign: string
  readonly round: number
  readonly participant: string
  /** Set for a masked update: the id of its group. */
  readonly group?: string
}

export interface Routes {
  blob(exchange: Exchange, digest: string): Promise<void>
  update(exchange: Exchange, key: UpdateKey): Promise<void>
  /** By exact path. */
  readonly others?: ReadonlyMap<string, (exchange: Exchange) => void>
}

const BLOB = /^\/v1alpha1\/blobs\/sha256\/([0-9a-f]{64})$/
const UPDATE =
  /^\/v1alpha1\/campaigns\/([^/]{1,256})\/rounds\/([1-9][0-9]{0,8})(?:\/groups\/([0-9a-f]{64}))?\/updates\/([^/]{1,1024})$/

/** @param self this server's name in messages; defaults to the hub */
export function httpListener(routes: Routes, logger: Logger, self?: string): RequestListener {
  return (request, response) => {
    const exchange = { request, response }
    // Ignore disconnects here. The code that reads or writes the body sees the same error.
    request.on('error', () => undefined)
    response.on('error', () => undefined)
    route(routes, exchange).catch((error: unknown) => {
      if (!(error instanceof RequestError))
        logger.error({ err: error, method: request.method }, 'HTTP request failed')
      sendProblem(exchange, toRequestError(error, self))
    })
  }
}

async function route(routes: Routes, exchange: Exchange): Promise<void> {
  const path = exchange.request.url ?? ''
  const other = routes.others?.get(path)
  if (other) {
    other(exchange)
    return
  }
  const blob = BLOB.exec(path)
  if (blob?.[1]) return routes.blob(exchange, `sha256:${blob[1]}`)
  const [, campaign, round, group, participant] = UPDATE.exec(path) ?? []
  if (campaign && round && participant) {
    const key = { campaign: decode(campaign), round: Number(round), participant: decode(participant) }
    return routes.update(exchange, group ? { ...key, group } : key)
  }
  throw new RequestError('missing', 'UnknownPath', `no route for ${path.slice(0, 200)}`)
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    throw new RequestError('missing', 'UnknownPath', 'the path is not validly percent-encoded')
  }
}

export function sendProblem({ request, response }: Exchange, error: RequestError): void {
  if (response.destroyed) return
  if (response.headersSent) {
    response.destroy()
    return
  }
  const draining = drain(request, response)
  const status = error.httpStatus
  const body = JSON.stringify({ title: error.reason, detail: error.message, status })
  const challenge = status === 401 ? { 'www-authenticate': 'Bearer' } : {}
  response.writeHead(status, {
    ...error.headers,
    ...challenge,
    ...(!draining && { connection: 'close' }),
    'content-type': 'application/problem+json',
  })
  response.end(request.method === 'HEAD' ? undefined : body)
}

/** Discards the request body so that the client can read the response. Cuts off an unbounded or oversized body. */
function drain(request: IncomingMessage, response: ServerResponse): boolean {
  const { 'content-length': length = '0', 'transfer-encoding': encoding } = request.headers
  const isBounded = encoding === undefined && Number(length) <= MAX_CHUNK_BYTES
  if (isBounded) request.resume()
  else response.once('finish', () => request.destroy())
  return isBounded
}

export function requireMethod({ request }: Exchange, allowed: readonly string[]): string {
  const method = request.method ?? ''
  if (allowed.includes(method)) return method
  throw new RequestError('method', 'MethodNotAllowed', `${method} is not one of ${allowed.join(', ')}`, {
    allow: allowed.join(', '),
  })
}
