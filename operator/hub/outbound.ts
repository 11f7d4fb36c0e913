// How the hub speaks with other servers: with the system's authorities, those in NODE_EXTRA_CA_CERTS, and the proxy of
// its environment. The client of the API server uses neither. No redirect is followed: the answer is the redirect.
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
import { exchange, readBounded, watchPace } from '#federation/wire/http.ts'
import { proxyFor } from '#federation/wire/proxy.ts'
import { denyLinkLocal } from './source-policy.ts'

type Environment = Readonly<Record<string, string | undefined>>

export type Fetch = (
  url: string,
  options: { readonly redirect: 'error'; readonly signal: AbortSignal },
) => Promise<Response>

export interface Outgoing {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT'
  readonly headers?: Readonly<Record<string, string>>
  /** Writes the body; `content-length` must be among the headers. */
  readonly body?: ((outgoing: Writable) => Promise<void>) | undefined
  readonly signal: AbortSignal
}

export interface Answer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}

/** One request whose answer is small. */
export type Send = (url: string, outgoing: Outgoing) => Promise<Answer>

/** As large as a registry's manifests may be. */
const MOST_ANSWERED_BYTES = 4 * 1024 * 1024
/** A server may take so long to look through a large file before it answers. */
const PACE = { windowMs: 5 * 60_000, minimumBytes: 1 }

/** @param resolve resolves the server's name, unless a proxy does */
export function outboundFetch(environment: Environment, resolve = denyLinkLocal(lookup)): Fetch {
  return async (url, { signal }) => {
    const outgoing = open(environment, url, { signal }, resolve)
    outgoing.end()
    const [incoming] = (await once(outgoing, 'response')) as [IncomingMessage]
    // Whatever breaks from here on is the body's trouble.
    outgoing.on('error', () => undefined)
    const status = incoming.statusCode ?? 0
    if (status === 200) return new Response(Readable.toWeb(decoded(incoming)) as ReadableStream, { status })
    incoming.destroy()
    return new Response(null, { status })
  }
}

export function outboundSend(environment: Environment): Send {
  return async (url, { method, headers = {}, body, signal }) => {
    const outgoing = open(environment, url, { method, headers, signal })
    watchPace(outgoing, PACE)
    const incoming = await exchange(outgoing, body && (async () => body(outgoing)))
    const answered = await readBounded(incoming, MOST_ANSWERED_BYTES)
    return { status: incoming.statusCode ?? 0, headers: incoming.headers, body: answered }
  }
}

interface Opening {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly signal: AbortSignal
}

function open(
  environment: Environment,
  url: string,
  opening: Opening,
  resolve?: LookupFunction,
): ClientRequest {
  const { protocol, hostname, port } = new URL(url)
  const headers = { accept: '*/*', 'user-agent': 'tributary-hub', ...opening.headers }
  if (protocol === 'http:') return plainRequest(url, { ...opening, headers })
  const proxy = proxyFor({ host: hostname, port: Number(port || 443) }, environment)
  const agent = new Agent({
    ca: [...getCACertificates('default'), ...getCACertificates('system')],
    ...(proxy ? { proxyEnv: { HTTPS_PROXY: proxy.href } } : resolve && { lookup: resolve }),
  })
  return request(url, { ...opening, agent, headers })
}

/** Some servers compress what nobody asked them to. */
function decoded(incoming: IncomingMessage): Readable {
  const decoders = { gzip: createGunzip, deflate: createInflate, br: createBrotliDecompress }
  const encoding = incoming.headers['content-encoding']
  if (encoding !== 'gzip' && encoding !== 'deflate' && encoding !== 'br') return incoming
  return pipeline(incoming, decoders[encoding](), () => undefined)
}
