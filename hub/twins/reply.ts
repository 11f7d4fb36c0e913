// A response in progress. It sends a chunk only on its turn and while the socket has room, and it can be stopped.
import { once } from 'node:events'
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { TWINS_AUDIENCE } from '#federation/wire/twins-api.ts'
import { formatEvent } from './chunks.ts'
import { ERRORS, type Reason, TwinsError } from './errors.ts'
import type { Turns } from './turns.ts'

/** How long a reader may take to receive the last event. */
export const LINGER_MS = 1_000
const EVENT_STREAM = 'text/event-stream'
const COMMON_HEADERS = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' }
const CHALLENGE = `Bearer realm="${TWINS_AUDIENCE}"`
const ERROR_HEADERS: Partial<Record<Reason, OutgoingHttpHeaders>> = {
  Unauthenticated: { 'www-authenticate': `${CHALLENGE}, error="invalid_token"` },
  Forbidden: { 'www-authenticate': `${CHALLENGE}, error="insufficient_scope"` },
  MethodNotAllowed: { allow: 'GET, HEAD' },
  TooManyRequests: { 'retry-after': '1' },
  Unavailable: { 'retry-after': '2' },
}

/** A request without a token gets no error code (RFC 6750, section 3.1). */
function getErrorHeaders(reason: Reason, { headers }: IncomingMessage): OutgoingHttpHeaders | undefined {
  const isAnonymous = reason === 'Unauthenticated' && !/^Bearer /i.test(headers.authorization ?? '')
  return isAnonymous ? { 'www-authenticate': CHALLENGE } : ERROR_HEADERS[reason]
}

interface ReplyOptions {
  readonly turns: Turns
  readonly onStatus: (status: number) => void
  readonly onBytes: (bytes: number) => void
}

export class Reply {
  /** Resolves when the response has been sent or its connection is gone. */
  readonly closed: Promise<void>
  readonly #response: ServerResponse
  readonly #options: ReplyOptions
  readonly #stop = new AbortController()
  #isStream = false

  constructor({ socket }: IncomingMessage, response: ServerResponse, options: ReplyOptions) {
    this.#response = response
    this.#options = options
    this.closed = new Promise((resolve) => {
      const close = (): void => {
        socket.off('close', close)
        this.#stop.abort()
        resolve()
      }
      // A pipelined response has no socket yet, and does not notice that it closes.
      socket.once('close', close)
      response.once('close', close)
    })
  }

  /** Aborts when nothing more may be sent. After `fail`, its reason is that error. */
  get signal(): AbortSignal {
    return this.#stop.signal
  }

  beginJson(status = 200, headers: OutgoingHttpHeaders = {}): void {
    this.#begin(status, { 'content-type': 'application/json', ...headers })
  }

  beginStream(): void {
    // The second header keeps nginx from buffering.
    this.#begin(200, { 'content-type': EVENT_STREAM, 'x-accel-buffering': 'no' })
    this.#isStream = true
  }

  /** Sends chunks until they end or one is empty. Rejects if the reply is stopped. */
  async send(chunks: Iterator<string, unknown>): Promise<void> {
    const { signal } = this
    for (;;) {
      if (this.#response.writableNeedDrain) await once(this.#response, 'drain', { signal })
      await this.#options.turns.take()
      signal.throwIfAborted()
      const next = chunks.next()
      if (next.done || next.value === '') return
      this.#write(next.value)
    }
  }

  sendHeartbeat(): void {
    if (!this.signal.aborted && !this.#response.writableNeedDrain) this.#write(': heartbeat\n\n')
  }

  end(body?: string): void {
    this.#response.end(body)
  }

  /** Tells the caller in the way that is still possible. A page that has begun is cut off, so it is never valid JSON. */
  fail(error: TwinsError): void {
    const response = this.#response
    if (this.signal.aborted || response.writableEnded) return
    if (this.#isStream) response.end(formatEvent('end', JSON.stringify(error)))
    else if (!response.headersSent) {
      this.beginJson(ERRORS[error.reason].status, getErrorHeaders(error.reason, response.req))
      response.end(`${JSON.stringify(error)}\n`)
    } else response.destroy()
    this.#stop.abort(error)
    const linger = setTimeout(() => response.destroy(), LINGER_MS).unref()
    response.once('close', () => clearTimeout(linger))
  }

  /** Why the reply has stopped. */
  get outcome(): Reason | 'Disconnected' {
    return this.signal.reason instanceof TwinsError ? this.signal.reason.reason : 'Disconnected'
  }

  #begin(status: number, headers: OutgoingHttpHeaders): void {
    this.signal.throwIfAborted()
    this.#response.writeHead(status, { ...COMMON_HEADERS, ...headers })
    this.#options.onStatus(status)
  }

  #write(text: string): void {
    const bytes = Buffer.from(text)
    this.#options.onBytes(bytes.length)
    this.#response.write(bytes)
  }
}
