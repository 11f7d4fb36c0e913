// The HTTP/1.1 client for the hub and edge controllers. TLS trusts only the endpoint's certificates and verifies a
// fixed server name. Every request carries the current bearer token, and a watchdog aborts stalled connections.
import { once } from 'node:events'
import type { ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { type Agent, request } from 'node:https'
import type { Writable } from 'node:stream'

import * as z from 'zod'

import { readStreamBounded } from '#util/files/bounded.ts'
import { type HubEndpoint, serverIdentity } from '../endpoint.ts'
import { TRANSFER_LIMIT_HEADER } from '../protocol.ts'
import { createAgent } from './agent.ts'
import type { Pacer } from './pacer.ts'

const MAX_PROBLEM_BYTES = 64 * 1024

/** Minimum throughput. A connection is aborted if it transfers less than `minimumBytes` in any window. */
export interface MinThroughput {
  readonly windowMs: number
  readonly minimumBytes: number
}

/** With these values, a dead connection is detected within 28 s: one window plus one check interval. */
export const DEFAULT_MIN_THROUGHPUT: MinThroughput = { windowMs: 24_000, minimumBytes: 1024 }
export const CHECKS_PER_WINDOW = 6
/** Idle time before TCP keepalive probes start. The probes remove dead connections from the pool. */
const PROBE_IDLE_MS = 15_000

export interface HubRequest {
  readonly method: 'GET' | 'HEAD' | 'PATCH'
  readonly path: string
  readonly headers?: Record<string, string>
  /** Writes the body at the pacer's rate. The headers must include `content-length`. */
  readonly body?: (outgoing: Writable, pacer: Pacer | undefined) => Promise<void>
  readonly signal: AbortSignal
  readonly pace?: MinThroughput
}

/** The problem details of an error response (RFC 9457). */
export interface Problem {
  readonly title: string
  readonly detail: string
}

/** A single client, or a wrapper that chooses among several clients. */
export type Sender = Pick<HubHttp, 'send'>

export interface HubHttpOptions {
  /** Limits the rate of uploads, and asks the server to limit downloads likewise. Unlimited by default. */
  readonly pacer?: Pacer | undefined
  /** The limit for downloads, if it is not the pacer's. */
  readonly downloadBytesPerSecond?: number | undefined
}

/** Reuses connections across requests. The caller must call `destroy`. */
export class HubHttp {
  readonly #hub: HubEndpoint
  readonly #serverName: string
  readonly #agent: Agent
  readonly #pacer: Pacer | undefined
  readonly #downloadLimit: number | undefined

  constructor(hub: HubEndpoint, { pacer, downloadBytesPerSecond }: HubHttpOptions = {}) {
    this.#hub = hub
    this.#pacer = pacer
    this.#downloadLimit = downloadBytesPerSecond ?? pacer?.bytesPerSecond
    // The CAs go with each request instead, because they change during a rotation.
    const { ca: _, ...identity } = serverIdentity(hub)
    this.#serverName = identity.servername
    const pool = { keepAlive: true, keepAliveMsecs: PROBE_IDLE_MS, maxSockets: 4 }
    this.#agent = createAgent(
      { ...pool, ...identity, ALPNProtocols: ['http/1.1'] },
      hub.proxy && { proxy: hub.proxy, timeoutMs: DEFAULT_MIN_THROUGHPUT.windowMs },
    )
  }

  /** Resolves once the headers arrive. The caller must read or destroy the body; the stall watchdog still applies. */
  async send(hubRequest: HubRequest): Promise<IncomingMessage> {
    const token = await this.#hub.readToken()
    hubRequest.signal.throwIfAborted()
    this.#hub.onRequest?.(hubRequest)
    const outgoing = request({
      host: this.#hub.host,
      port: this.#hub.port,
      agent: this.#agent,
      ca: this.#hub.authority,
      method: hubRequest.method,
      path: hubRequest.path,
      signal: hubRequest.signal,
      headers: {
        ...hubRequest.headers,
        ...this.#getLimitHeader(hubRequest),
        host: this.#serverName,
        authorization: `Bearer ${token}`,
      },
    })
    abortOnStall(outgoing, hubRequest.pace ?? DEFAULT_MIN_THROUGHPUT)
    const { body, signal } = hubRequest
    const response = await exchange(outgoing, body && (async () => body(outgoing, this.#pacer)), signal)
    if (response.statusCode === 401) this.#hub.onTokenRejected?.()
    return response
  }

  #getLimitHeader({ method }: HubRequest): Record<string, string> {
    const limit = method === 'GET' ? this.#downloadLimit : undefined
    return limit === undefined ? {} : { [TRANSFER_LIMIT_HEADER]: String(limit) }
  }

  destroy(): void {
    this.#agent.destroy()
  }
}

/** Settles on the response or the first error. The server may respond before it has read the whole body. */
export async function exchange(
  outgoing: ClientRequest,
  body: (() => Promise<void>) | undefined,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  // The request has the signal too, but emits no error while it waits for a proxy's tunnel.
  const answered = once(outgoing, 'response', { signal })
  // Connection errors after the response has arrived surface on the response stream.
  outgoing.on('error', () => {})
  if (body) {
    const fail = (error: Error): void => void outgoing.destroy(error)
    body().then(() => outgoing.end(), fail)
  } else outgoing.end()
  const [response] = (await answered) as [IncomingMessage]
  response.once('close', () => {
    if (!outgoing.writableFinished) outgoing.destroy()
  })
  return response
}

export function abortOnStall(outgoing: ClientRequest, pace: MinThroughput): void {
  const transferred = () => (outgoing.socket ? outgoing.socket.bytesRead + outgoing.socket.bytesWritten : 0)
  /** The byte count that each check in the window recorded, oldest first. */
  let samples = [0]
  outgoing.once('socket', () => {
    samples = samples.map(transferred)
  })
  const timer = setInterval(() => {
    samples.push(transferred())
    if (samples.length <= CHECKS_PER_WINDOW) return
    const [before = 0] = samples.splice(0, 1)
    if (transferred() - before >= pace.minimumBytes) return
    const limit = `${pace.minimumBytes} bytes in ${pace.windowMs / 1000} s`
    outgoing.destroy(new Error(`the connection stalled: fewer than ${limit} moved`))
  }, pace.windowMs / CHECKS_PER_WINDOW)
  outgoing.once('close', () => {
    clearInterval(timer)
  })
}

/** Parses an error response. Never throws; falls back to the status code. */
export async function readProblem(response: IncomingMessage): Promise<Problem> {
  const fallback = {
    title: `Status${response.statusCode ?? 0}`,
    detail: 'the hub gave no further explanation',
  }
  try {
    const text = await readStreamBounded(response, MAX_PROBLEM_BYTES)
    const parsed = ProblemBody.safeParse(JSON.parse(text.toString('utf8')))
    return parsed.success ? parsed.data : fallback
  } catch {
    return fallback
  } finally {
    response.destroy()
  }
}

const ProblemBody = z.object({ title: z.string().max(256), detail: z.string().max(8192).default('') })

/** Parses a header as a decimal byte count. Returns undefined if it is missing or malformed. */
export function byteCountHeader(headers: IncomingHttpHeaders, name: string): number | undefined {
  const value = headers[name]
  if (typeof value !== 'string' || !/^\d{1,15}$/.test(value)) return undefined
  return Number(value)
}
