// A transparent proxy between operator and hub. It counts calls and failures and records the largest message.
import { connect, constants, createSecureServer } from 'node:http2'
import type {
  ClientHttp2Session,
  IncomingHttpHeaders,
  ServerHttp2Session,
  ServerHttp2Stream,
} from 'node:http2'
import type { AddressInfo } from 'node:net'
import { HUB_SERVER_NAME } from '#federation/wire/protocol.ts'
import type { Install } from '#e2e/faults/idle/install.ts'

/** Large enough that flow control does not stall messages of several megabytes. */
const WINDOW_BYTES = 16 * 1024 * 1024
const PREFIX_BYTES = 5

type HubTarget = Pick<Install, 'hub' | 'hubTls'>

export interface Calls {
  readonly done: number
  readonly failed: number
  /** Failure counts, keyed by `method: status`. */
  readonly failures: Readonly<Record<string, number>>
  /** Bytes transferred in both directions. */
  readonly bytes: number
  readonly largestMessage: { readonly method: string; readonly bytes: number }
}

export class Recorder {
  readonly #install: HubTarget
  readonly #server
  readonly #sessions = new Set<ServerHttp2Session>()
  readonly #failures = new Map<string, number>()
  #done = 0
  #bytes = 0
  #largest = { method: '', bytes: 0 }

  constructor(install: HubTarget) {
    this.#install = install
    this.#server = createSecureServer({
      ...install.hubTls,
      settings: { initialWindowSize: WINDOW_BYTES },
    })
    this.#server.on('session', (session) => {
      this.#proxySession(session)
    })
  }

  async listen(port: number): Promise<number> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen(port, '127.0.0.1', resolve)
    })
    return (this.#server.address() as AddressInfo).port
  }

  /** Returns cumulative counts, and the largest message since the previous call. */
  read(): Calls {
    const failures = Object.fromEntries(this.#failures)
    const failed = [...this.#failures.values()].reduce((sum, count) => sum + count, 0)
    const largestMessage = this.#largest
    this.#largest = { method: '', bytes: 0 }
    return { done: this.#done, failed, failures, bytes: this.#bytes, largestMessage }
  }

  close(): void {
    for (const session of this.#sessions) session.destroy()
    this.#server.close()
  }

  /** Opens one hub session per operator session. When either session closes, the other is closed too. */
  #proxySession(session: ServerHttp2Session): void {
    const { host, port, authority } = this.#install.hub
    const hub = connect(`https://${host}:${String(port)}`, {
      ca: authority,
      servername: HUB_SERVER_NAME,
      settings: { initialWindowSize: WINDOW_BYTES },
    })
    this.#sessions.add(session)
    const end = (): void => {
      this.#sessions.delete(session)
      session.destroy()
      hub.destroy()
    }
    for (const side of [session, hub]) side.on('close', end).on('error', end)
    session.on('stream', (stream, headers) => {
      this.#proxyCall(hub, stream, headers)
    })
  }

  #proxyCall(hub: ClientHttp2Session, operator: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    const method = String(headers[':path']).replace(/^.*\//, '')
    const request = hub.request(headers, { endStream: false })
    let status: string | undefined
    let trailers: IncomingHttpHeaders = {}
    request.on('response', (response, flags) => {
      status = grpcStatus(response)
      // A call that fails immediately has its status in the response headers and no trailers.
      const hasEnded = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0
      if (!operator.destroyed) operator.respond(response, { endStream: hasEnded, waitForTrailers: !hasEnded })
    })
    request.on('trailers', (last: IncomingHttpHeaders) => {
      trailers = last
      status = grpcStatus(last)
    })
    operator.on('wantTrailers', () => {
      operator.sendTrailers(trailers)
    })
    this.#trackSizes(method, operator)
    this.#trackSizes(method, request)
    operator.pipe(request)
    request.pipe(operator)
    operator
      .on('error', () => undefined)
      .on('close', () => {
        this.#recordResult(method, status ?? 'no answer')
        request.close(constants.NGHTTP2_CANCEL)
      })
    request
      .on('error', () => undefined)
      .on('close', () => {
        if (request.rstCode !== constants.NGHTTP2_NO_ERROR) operator.close(request.rstCode)
      })
  }

  #recordResult(method: string, status: string): void {
    // The Watch stream ends only when the operator or hub stops, so it is not counted.
    if (method === 'Watch') return
    this.#done += 1
    if (status === '0') return
    const key = `${method}: ${status}`
    this.#failures.set(key, (this.#failures.get(key) ?? 0) + 1)
  }

  /** Tracks message sizes by parsing the gRPC length prefixes. */
  #trackSizes(method: string, stream: NodeJS.ReadableStream): void {
    let prefix = Buffer.alloc(0)
    let remaining = 0
    stream.on('data', (chunk: Buffer) => {
      this.#bytes += chunk.length
      let rest = chunk
      while (rest.length > 0) {
        if (remaining > 0) {
          const skipped = Math.min(remaining, rest.length)
          remaining -= skipped
          rest = rest.subarray(skipped)
          continue
        }
        const missing = PREFIX_BYTES - prefix.length
        prefix = Buffer.concat([prefix, rest.subarray(0, missing)])
        rest = rest.subarray(missing)
        if (prefix.length < PREFIX_BYTES) continue
        remaining = prefix.readUInt32BE(1)
        prefix = Buffer.alloc(0)
        if (remaining > this.#largest.bytes) this.#largest = { method, bytes: remaining }
      }
    })
  }
}

function grpcStatus(headers: IncomingHttpHeaders): string | undefined {
  const status = headers['grpc-status']
  return status === undefined ? undefined : String(status)
}
