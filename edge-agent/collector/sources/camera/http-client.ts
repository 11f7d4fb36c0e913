// Requests a camera's URL, with authentication and redirects. Credentials go only to the configured server. A URL, a
// redirect or any text from the server may contain them, so errors consist of fixed text, status numbers and codes.
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { Agent as TlsAgent } from 'node:https'
import { checkServerIdentity } from 'node:tls'

import { redactError } from '#util/redact-errors.ts'

import type { Secret } from '../secret.ts'
import { type Authorizer, createAuthorizer, encodeStrictly, isStale } from './authentication.ts'
import { CookieJar } from './cookies.ts'
import { repairHeaders } from './repair-headers.ts'

/** The message is safe to log and to report. */
export class CameraError extends Error {
  override readonly name = 'CameraError'
}

export class LoginError extends CameraError {}

const MAX_REDIRECTS = 3
const REDIRECTS = new Set([301, 302, 303, 307, 308])
const INVALID_HEADERS = new Set(['HPE_INVALID_HEADER_TOKEN', 'HPE_UNEXPECTED_CONTENT_LENGTH'])

export class CameraHttpClient implements Disposable {
  readonly #url: URL
  readonly #secret: Secret
  readonly #cookies = new CookieJar()
  #agent: Agent
  #repairsHeaders = false
  /** Answers the last challenge, so that a snapshot usually takes one request. */
  #authorize: Authorizer | undefined

  /** @param address may contain {username} and {password} */
  constructor(address: string, secret: Secret) {
    this.#url = expandAddress(address, secret)
    this.#secret = secret
    this.#agent = this.#createAgent(true)
  }

  /** Resolves with a response of status 200. The signal also ends its body. */
  async get(signal: AbortSignal): Promise<IncomingMessage> {
    let url = this.#url
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const response = await this.#getAuthenticated(url, signal)
      const { statusCode = 0, headers } = response
      if (statusCode === 200) return response
      response.destroy()
      if (!REDIRECTS.has(statusCode)) throw toStatusError(statusCode)
      url = resolveRedirect(url, headers.location)
    }
    throw new CameraError(`redirects more than ${MAX_REDIRECTS} times: set address to the URL of the image`)
  }

  [Symbol.dispose](): void {
    this.#agent.destroy()
  }

  #createAgent(keepAlive: boolean): Agent {
    return this.#url.protocol === 'https:'
      ? createTlsAgent(this.#secret, keepAlive)
      : new Agent({ keepAlive })
  }

  /** Answers one challenge, which also renews an expired nonce. Answers a second only if it is marked as stale. */
  async #getAuthenticated(url: URL, signal: AbortSignal): Promise<IncomingMessage> {
    const response = await this.#send(url, signal)
    if (response.statusCode !== 401) return response
    const second = await this.#answer(response, url, signal)
    const isExpired = second.statusCode === 401 && isStale(second.headers['www-authenticate'] ?? '')
    return isExpired ? await this.#answer(second, url, signal) : second
  }

  async #answer(response: IncomingMessage, url: URL, signal: AbortSignal): Promise<IncomingMessage> {
    // Some cameras tie a nonce to its connection, so read the body instead of closing the connection.
    if (response.headers['content-length'] === undefined) response.destroy()
    // The body does not matter, so it may be shorter than declared.
    else await once(response.resume(), 'end').catch(() => {})
    const { username, password = '' } = this.#secret
    if (username === undefined)
      throw new CameraError('requires a login: put username and password in the Secret of secretRef')
    this.#authorize = createAuthorizer(response.headers['www-authenticate'] ?? '', { username, password })
    if (!this.#authorize) throw new LoginError('requires a login, but offers neither Basic nor Digest')
    return await this.#send(url, signal)
  }

  async #send(url: URL, signal: AbortSignal): Promise<IncomingMessage> {
    const authorization = this.#authorize?.(url.pathname + url.search)
    const cookie = this.#cookies.format()
    const outgoing = request(url, {
      agent: this.#agent,
      headers: {
        'Cache-Control': 'no-cache',
        ...(authorization && { Authorization: authorization }),
        ...(cookie && { Cookie: cookie }),
      },
      // Cameras end header lines with a bare line feed. Nothing is forwarded, so requests cannot be smuggled.
      insecureHTTPParser: true,
      signal,
    })
    // Errors after the response has started are raised on the response stream instead.
    outgoing.on('error', () => {})
    try {
      const [response] = (await once(outgoing.end(), 'response')) as [IncomingMessage]
      this.#cookies.store(response.headers['set-cookie'])
      return response
    } catch (error) {
      // The camera closed an idle connection just as it was reused.
      if (outgoing.reusedSocket && getCode(error) === 'ECONNRESET') return await this.#send(url, signal)
      if (this.#repairsHeaders || !INVALID_HEADERS.has(getCode(error))) throw error
      this.#repairsHeaders = true
      this.#agent.destroy()
      this.#agent = repairHeaders(this.#createAgent(false))
      return await this.#send(url, signal)
    }
  }
}

/** A camera's certificate rarely names its address, so one that is itself in `ca.crt` is accepted for any host. */
function createTlsAgent({ authority: ca, certificate: cert, key }: Secret, keepAlive: boolean): Agent {
  const trusted = ca?.replaceAll(/\s/g, '') ?? ''
  return new TlsAgent({
    keepAlive,
    ca,
    cert,
    key,
    allowPartialTrustChain: true,
    checkServerIdentity: (host, peer) =>
      trusted.includes(`-${peer.raw.toString('base64')}-`) ? undefined : checkServerIdentity(host, peer),
  })
}

function expandAddress(address: string, secret: Secret): URL {
  const expanded = address.replaceAll(/[{](username|password)[}]/g, (_, key: 'username' | 'password') => {
    const value = secret[key]
    if (value === undefined) throw new CameraError(`address has {${key}}, but its Secret lacks that key`)
    return encodeStrictly(value)
  })
  const url = URL.parse(expanded)
  if (!url || !/^https?:$/.test(url.protocol)) throw new CameraError('address is not a valid HTTP URL')
  return url
}

/** Stays on the same origin, so that the credentials reach no other server and never lose TLS. */
function resolveRedirect(from: URL, location: string | undefined): URL {
  const url = location === undefined ? null : URL.parse(location, from.href)
  if (url?.origin === from.origin) return url
  const target = url?.hostname === from.hostname ? 'another port or protocol' : 'another server'
  throw new CameraError(`redirects to ${target}, which is not followed: set address to the final URL`)
}

function toStatusError(status: number): CameraError {
  if (status === 401 || status === 403)
    return new LoginError(`rejects the login (status ${status}): check username and password in the Secret`)
  return new CameraError(`responded with status ${status}${status === 404 ? ': check the path' : ''}`)
}

function getCode(error: unknown): string {
  const { code } = error as { code?: unknown }
  return typeof code === 'string' ? code : ''
}

/** Describes any error of a request without using a library's message. */
export function describeCameraError(error: unknown): string {
  if (error instanceof CameraError) return error.message
  const code = getCode(error)
  if (/CERT|SIGNATURE/.test(code))
    return `has a certificate that the collector rejects (${code}): put that certificate in ca.crt of the Secret`
  if (/^(EPROTO$|ERR_O?SSL_)/.test(code))
    return `fails the TLS handshake (${code}): check the port, and the certificates in the Secret`
  if (code.startsWith('HPE_')) return `does not speak HTTP (${code}): for RTSP, use go2rtc`
  if (code === 'ECONNRESET') return 'closed the connection'
  return /^E[A-Z_]+$/.test(code) ? `cannot be reached (${code})` : redactError(error)
}
