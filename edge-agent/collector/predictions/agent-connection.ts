// Sends requests to the node's agent, optionally with TLS and a bearer token. Rereads the mounted Secret, so rotation
// needs no restart. With TLS, nothing is sent to an unverified server.
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type IncomingMessage, Agent as Sockets, request } from 'node:http'
import { Agent as TlsSockets } from 'node:https'
import { join } from 'node:path'
import { getCACertificates, type PeerCertificate, type TLSSocket } from 'node:tls'

import { readOptional } from '../sources/secret.ts'

export interface AgentProtection {
  /** Directory with the optional files `tls.crt`, `ca.crt` and `inference`. */
  readonly folder: string
  readonly tls: boolean
  /** The name of the calling program in error messages. Default: the collector. */
  readonly caller?: string
}

/** The message completes the sentence "the agent at ADDRESS …" and never contains a token. */
export class AgentAccessError extends Error {
  override readonly name = 'AgentAccessError'
}

interface Files {
  /** The agent's certificate chain, PEM. */
  readonly chain: string
  readonly authorities: string
  readonly tokens: readonly string[]
}

const NO_FILES: Files = { chain: '', authorities: '', tokens: [] }
const REREAD_MS = 1_000
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g
/** Lines that do not match are ignored, as in the agent. */
const TOKEN = /^[!-~]+$/

export class AgentConnection {
  readonly address: string
  readonly #protection: AgentProtection | undefined
  readonly #caller: string
  readonly #socketPath: string | undefined
  #files = { readMs: -Infinity, content: Promise.resolve(NO_FILES) }
  #pool = { trusted: '', sockets: new Sockets({ keepAlive: true }) }
  /** The current token, used until the agent rejects it or it is removed from the file. */
  #token: string | undefined

  /** @param address such as http://192.0.2.7:8000, or unix:PATH */
  constructor(address: string, protection?: AgentProtection) {
    this.#socketPath = /^unix:(.+)/s.exec(address)?.[1]
    this.address = protection?.tls ? address.replace(/^http:/, 'https:') : address
    this.#protection = protection
    this.#caller = protection?.caller ?? 'the collector'
  }

  /** @param body JSON text, or the bytes of a JPEG */
  async send(
    path: string,
    body: string | Uint8Array | undefined,
    signal: AbortSignal,
  ): Promise<IncomingMessage> {
    const files = await this.#read()
    const token = (this.#token = files.tokens.find((each) => each === this.#token) ?? files.tokens[0])
    const socketPath = this.#socketPath
    const outgoing = request(`${socketPath ? 'http://localhost' : this.address}${path}`, {
      ...(socketPath && { socketPath }),
      method: body === undefined ? 'GET' : 'POST',
      headers: {
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
        ...(body instanceof Uint8Array && { 'content-type': 'image/jpeg' }),
      },
      agent: this.#getPool(files),
      signal,
    })
    // Errors after the response has started are raised on the response stream instead.
    outgoing.on('error', () => {})
    outgoing.end(body)
    const [response] = (await once(outgoing, 'response').catch((error: unknown) => {
      throw toTlsError(error, outgoing.socket as TLSSocket | null, this.#caller) ?? error
    })) as [IncomingMessage]
    if (response.statusCode !== 401) return response
    response.resume()
    throw this.#handleUnauthorized(token, files)
  }

  /** During a rotation, the agent may know only some of the tokens. The next request tries the next token. */
  #handleUnauthorized(token: string | undefined, { tokens }: Files): AgentAccessError {
    if (token === undefined)
      return new AgentAccessError(
        `requires a token, but ${this.#caller} has none: see the chart value agent.tokens`,
      )
    if (this.#token === token) this.#token = tokens[tokens.indexOf(token) + 1]
    return new AgentAccessError(`rejects ${this.#caller}'s token: see the chart value agent.tokens`)
  }

  async #read(): Promise<Files> {
    const nowMs = performance.now()
    if (this.#protection && nowMs - this.#files.readMs >= REREAD_MS)
      this.#files = { readMs: nowMs, content: readFiles(this.#protection.folder) }
    return await this.#files.content
  }

  #getPool(files: Files): Sockets {
    if (!this.#protection?.tls) return this.#pool.sockets
    const trusted = files.chain + files.authorities
    if (files.chain === '')
      throw new AgentAccessError(
        `cannot be verified: ${this.#caller} has no certificate from the chart value agent.tls`,
      )
    if (trusted !== this.#pool.trusted) {
      const sockets = createVerifyingPool(files)
      // Open connections and cached sessions were verified against the previous certificates.
      this.#pool.sockets.destroy()
      this.#pool = { trusted, sockets }
    }
    return this.#pool.sockets
  }
}

async function readFiles(folder: string): Promise<Files> {
  const names = ['tls.crt', 'ca.crt', 'inference']
  const [chain = '', authorities = '', tokens = ''] = await Promise.all(
    names.map(async (name) => await readOptional(join(folder, name))),
  )
  const lines = new Set(tokens.split('\n').map((line) => line.trim()))
  return { chain, authorities, tokens: [...lines].filter((line) => TOKEN.test(line)) }
}

/**
 * Accepts the certificates in the Secret, and any certificate from a trusted CA that shares a name with the current
 * one. Trusts public CAs if `ca.crt` is absent. Ignores the host name, as all nodes share a certificate.
 */
function createVerifyingPool({ chain, authorities }: Files): Sockets {
  const given = [...(chain + authorities).matchAll(CERTIFICATE)].map(([pem]) => pem)
  const known = given.map((pem) => new X509Certificate(pem))
  const names = known[0]?.subjectAltName?.split(', ') ?? []
  const isAgent = ({ raw, subjectaltname }: PeerCertificate) =>
    known.some((each) => each.raw.equals(raw)) ||
    (subjectaltname?.split(', ') ?? []).some((name) => names.includes(name))
  return new TlsSockets({
    keepAlive: true,
    ca: [...given, ...(authorities === '' ? getCACertificates('bundled') : [])],
    allowPartialTrustChain: true,
    checkServerIdentity: (_host, peer) => (isAgent(peer) ? undefined : new Error('issued for other names')),
  })
}

function toTlsError(error: unknown, socket: TLSSocket | null, caller: string): AgentAccessError | undefined {
  const remedy = 'see the chart value agent.tls'
  // At runtime this is a code such as CERT_HAS_EXPIRED, although Node.js types it as an Error.
  const failure: unknown = socket?.authorizationError
  if (typeof failure === 'string')
    return new AgentAccessError(`has a certificate that ${caller} rejects (${failure}): ${remedy}`)
  const { code = '' } = error as { code?: string }
  const isHandshake = /^(EPROTO$|ERR_SSL_)/.test(code)
  return isHandshake ? new AgentAccessError(`fails the TLS handshake (${code}): ${remedy}`) : undefined
}
