// The hub's HTTP client for external servers. Unlike the Kubernetes client, it uses the system CAs, NODE_EXTRA_CA_CERTS
// and the proxy variables. Redirects are returned to the caller, never followed.
import { lookup } from 'node:dns'
import { once } from 'node:events'
import {
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request as plainRequest,
} from 'node:http'
import { Agent, request } from 'node:https'
import type { LookupFunction } from 'node:net'
import { pipeline, Readable, type Writable } from 'node:stream'
import { getCACertificates } from 'node:tls'
import { createBrotliDecompress, createGunzip, createInflate } from 'node:zlib'
import { exchange, abortOnStall } from '#federation/wire/transfer/http.ts'
import { proxyFor } from '#federation/wire/proxy.ts'
import { readStreamBounded } from '#lib/files/bounded.ts'
import { denyLinkLocal } from './source-policy.ts'

type Environment = Readonly<Record<string, string | undefined>>

export type Fetch = (
  url: string,
  options: { readonly redirect: 'error'; readonly signal: AbortSignal },
) => Promise<Response>

export interface HttpRequest {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT'
  readonly headers?: Readonly<Record<string, string>>
  /** Writes the request body. `headers` must include `content-length`. */
  readonly body?: ((outgoing: Writable) => Promise<void>) | undefined
  readonly signal: AbortSignal
}

export interface HttpResponse {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}

/** Sends one request and buffers the response, which must be small. */
export type Send = (url: string, outgoing: HttpRequest) => Promise<HttpResponse>

/** The maximum size of an OCI manifest. */
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024
/** A server may need this long to process a large upload before it responds. */
const PACE = { windowMs: 5 * 60_000, minimumBytes: 1 }

/** `resolve` looks up the server's host name. It is not used when a proxy is configured. */
export function createFetch(environment: Environment, resolve = denyLinkLocal(lookup)): Fetch {
  return async (url, { signal }) => {
    const outgoing = openRequest(environment, url, { signal }, resolve)
    outgoing.end()
    const [incoming] = (await once(outgoing, 'response')) as [IncomingMessage]
    // Later errors surface on the response body.
    outgoing.on('error', () => undefined)
    const status = incoming.statusCode ?? 0
    if (status === 200)
      return new Response(Readable.toWeb(decompress(incoming)) as ReadableStream, { status })
    incoming.destroy()
    return new Response(null, { status })
  }
}

export function createSend(environment: Environment): Send {
  return async (url, { method, headers = {}, body, signal }) => {
    const outgoing = openRequest(environment, url, { method, headers, signal })
    abortOnStall(outgoing, PACE)
    const incoming = await exchange(outgoing, body && (async () => body(outgoing)))
    const responseBody = await readStreamBounded(incoming, MAX_RESPONSE_BYTES)
    return { status: incoming.statusCode ?? 0, headers: incoming.headers, body: responseBody }
  }
}

interface OpenOptions {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly signal: AbortSignal
}

function openRequest(
  environment: Environment,
  url: string,
  options: OpenOptions,
  resolve?: LookupFunction,
): ClientRequest {
  const { protocol, hostname, port } = new URL(url)
  const headers = { accept: '*/*', 'user-agent': 'tributary-hub', ...options.headers }
  if (protocol === 'http:') return plainRequest(url, { ...options, headers })
  const proxy = proxyFor({ host: hostname, port: Number(port || 443) }, environment)
  const agent = new Agent({
    ca: [...getCACertificates('default'), ...getCACertificates('system')],
    ...(proxy ? { proxyEnv: { HTTPS_PROXY: proxy.href } } : resolve && { lookup: resolve }),
  })
  return request(url, { ...options, agent, headers })
}

/** Some servers compress the response even without an Accept-Encoding header. */
function decompress(incoming: IncomingMessage): Readable {
  const decoders = { gzip: createGunzip, deflate: createInflate, br: createBrotliDecompress }
  const encoding = incoming.headers['content-encoding']
  if (encoding !== 'gzip' && encoding !== 'deflate' && encoding !== 'br') return incoming
  return pipeline(incoming, decoders[encoding](), () => undefined)
}
