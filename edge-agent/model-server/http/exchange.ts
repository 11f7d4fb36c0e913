// What the handlers of predictions need of a request. They do not take Hono's context, because its router and its Request
// and Response objects cost more than a small model does.
import type { IncomingMessage, ServerResponse } from 'node:http'
import { Readable } from 'node:stream'

import type { HttpBindings } from '@hono/node-server'
import type { Context } from 'hono'

export interface Exchange {
  /** Undefined if the API is called without a socket. */
  readonly bindings: HttpBindings | undefined
  readonly body: Readable
  /** Aborts when the client leaves. It is slow to create. */
  readonly signal: AbortSignal
  /** The texts of the response's Warning headers. */
  readonly warnings: string[]
  /** @param name in lower case */
  header(name: string): string | undefined
  queries(): Record<string, string[] | undefined>
}

export interface Reply {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | Buffer<ArrayBuffer>
}

export const JSON_HEADERS = { 'content-type': 'application/json' }

/** Tells the client about input that was ignored or changed. */
export function warn({ warnings }: Exchange, text: string): void {
  if (!warnings.includes(text)) warnings.push(text)
}

const withWarnings = ({ warnings }: Exchange, { headers }: Reply): Reply['headers'] =>
  warnings.length === 0
    ? headers
    : { ...headers, warning: warnings.map((text) => `299 - "${text}"`).join(', ') }

export function fromContext({ env, req }: Context): Exchange {
  const bindings = env as HttpBindings | undefined
  return {
    bindings,
    get body() {
      return bindings?.incoming ?? Readable.from(req.raw.body ?? [])
    },
    get signal() {
      return req.raw.signal
    },
    warnings: [],
    header: (name) => req.header(name),
    queries: () => req.queries(),
  }
}

export const toResponse = (exchange: Exchange, reply: Reply): Response =>
  new Response(reply.body, { status: reply.status, headers: withWarnings(exchange, reply) })

/** A request whose URL has no query. */
export class DirectExchange implements Exchange {
  readonly bindings: HttpBindings
  readonly body: IncomingMessage
  readonly warnings: string[] = []
  #signal: AbortSignal | undefined

  constructor(incoming: IncomingMessage, outgoing: ServerResponse) {
    this.bindings = { incoming, outgoing }
    this.body = incoming
  }

  get signal(): AbortSignal {
    if (this.#signal) return this.#signal
    const { incoming, outgoing } = this.bindings
    const left = new AbortController()
    if (incoming.socket.destroyed) left.abort()
    else outgoing.once('close', () => outgoing.writableEnded || left.abort())
    return (this.#signal = left.signal)
  }

  header(name: string): string | undefined {
    return this.body.headers[name] as string | undefined
  }

  queries(): Record<string, string[] | undefined> {
    return {}
  }

  send(reply: Reply): void {
    const { status, body } = reply
    const headers = { ...withWarnings(this, reply), 'content-length': Buffer.byteLength(body) }
    this.bindings.outgoing.writeHead(status, headers).end(body)
  }
}
