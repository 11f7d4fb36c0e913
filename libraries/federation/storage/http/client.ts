// The HTTP client for external servers. Unlike the Kubernetes client, it uses the system CAs, NODE_EXTRA_CA_CERTS and
// the proxy variables. It sends exactly one request; redirects.ts follows redirects.
import { lookup } from 'node:dns'
import { type ClientRequest, type IncomingHttpHeaders, request as plainRequest } from 'node:http'
import { type AgentOptions, request } from 'node:https'
import type { Readable, Writable } from 'node:stream'
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls'
import { createAgent } from '#federation/wire/transfer/agent.ts'
import { exchange, abortOnStall } from '#federation/wire/transfer/http.ts'
import { proxyFor } from '#federation/wire/proxy.ts'
import { readStreamBounded } from '#util/files/bounded.ts'
import { denyLinkLocal } from './source-policy.ts'

type Environment = Readonly<Record<string, string | undefined>>

export interface HttpRequest {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT'
  readonly headers?: Readonly<Record<string, string>>
  /** Writes the request body, again after each redirect. `headers` must include `content-length`. */
  readonly body?: ((outgoing: Writable) => Promise<void>) | undefined
  readonly signal: AbortSignal
}

export interface HttpResponse {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}

export interface HttpStream extends Omit<HttpResponse, 'body'> {
  /** The URL that responded. Its query may hold a secret. */
  readonly url: string
  /** The bytes as sent, without content decoding. The caller must read or destroy it. */
  readonly body: Readable
}

/** Resolves once the headers have arrived, whatever the status. A stalled connection fails the request or its body. */
export type Fetch = (url: string, outgoing: HttpRequest) => Promise<HttpStream>

/** Sends one request and buffers the response, which must be small. */
export type Send = (url: string, outgoing: HttpRequest) => Promise<HttpResponse>

/** Replaces the default CAs, adds a client certificate, or turns verification off. */
export type TlsOptions = Pick<AgentOptions, 'secureContext' | 'rejectUnauthorized'>

/** The maximum size of an OCI manifest. */
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024
/** A server may need this long to process a large upload before it responds. */
const UPLOAD_PACE = { windowMs: 5 * 60_000, minimumBytes: 1 }
/** There is no limit on the total time, which a slow link could never meet. */
const DOWNLOAD_PACE = { windowMs: 2 * 60_000, minimumBytes: 1024 }
/** A server that rejects a large upload closes the connection, and the failed write would hide its response. */
const EXPECT_CONTINUE_BYTES = 1024 * 1024
/** Some servers ignore `Expect`. */
const CONTINUE_TIMEOUT_MS = 3_000

/** `resolve` looks up the server's host name. It is not used when a proxy is configured. */
export function createFetch(
  environment: Environment,
  resolve = denyLinkLocal(lookup),
  downloadPace = DOWNLOAD_PACE,
  tls: TlsOptions = {},
): Fetch {
  const openRequest = (url: string, options: Omit<HttpRequest, 'body'>): ClientRequest => {
    const { protocol, hostname, port } = new URL(url)
    const headers = {
      accept: '*/*',
      'accept-encoding': 'identity',
      'user-agent': 'tributary',
      ...options.headers,
    }
    if (protocol === 'http:') return plainRequest(url, { ...options, headers, lookup: resolve })
    const proxy = proxyFor({ host: hostname, port: Number(port || 443) }, environment)
    const agent = createAgent(
      { secureContext: getSecureContext(), ...tls, ...(!proxy && { lookup: resolve }) },
      proxy && { proxy, timeoutMs: downloadPace.windowMs },
    )
    return request(url, { ...options, agent, headers })
  }
  return async (url, { method, headers = {}, body, signal }) => {
    const isLarge = Number(headers['content-length']) > EXPECT_CONTINUE_BYTES
    const options = { method, headers: { ...headers, ...(isLarge && { expect: '100-continue' }) }, signal }
    const outgoing = openRequest(url, options)
    abortOnStall(outgoing, method === 'GET' || method === 'HEAD' ? downloadPace : UPLOAD_PACE)
    const write = async (): Promise<void> => {
      if (isLarge) await waitForContinue(outgoing)
      await body?.(outgoing)
    }
    const incoming = await exchange(outgoing, body && write, signal)
    // Otherwise the reader would see only "aborted". After an early response, a failed upload is expected.
    if (!body) outgoing.on('error', (error) => incoming.destroy(error))
    return { url, status: incoming.statusCode ?? 0, headers: incoming.headers, body: incoming }
  }
}

/** Never settles if the server responds without asking for the body. */
async function waitForContinue(outgoing: ClientRequest): Promise<void> {
  await new Promise((resolve) => {
    const timer = setTimeout(resolve, CONTINUE_TIMEOUT_MS).unref()
    outgoing.once('continue', resolve)
    for (const event of ['response', 'close']) outgoing.once(event, () => clearTimeout(timer))
  })
}

function toSend(fetch: Fetch): Send {
  return async (url, outgoing) => readResponse(await fetch(url, outgoing))
}

export async function readResponse({ status, headers, body }: HttpStream): Promise<HttpResponse> {
  return { status, headers, body: await readStreamBounded(body, MAX_RESPONSE_BYTES) }
}

/** For servers that the administrator chose, so link-local addresses are allowed. */
export function createSend(environment: Environment, tls?: TlsOptions): Send {
  return toSend(createFetch(environment, lookup, DOWNLOAD_PACE, tls))
}

/** By the list of default CAs, which Node.js replaces when it changes. */
const secureContexts = new WeakMap<readonly string[], SecureContext>()

/** Parsing hundreds of CAs blocks the event loop for far longer than a request takes, so it is done once. */
function getSecureContext(): SecureContext {
  const defaults = getCACertificates('default')
  const context =
    secureContexts.get(defaults) ?? createSecureContext({ ca: [...defaults, ...getCACertificates('system')] })
  secureContexts.set(defaults, context)
  return context
}
