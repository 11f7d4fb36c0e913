// Closes gRPC connections that are dead or too old. grpc-js can do both, but it also pings clients that have just sent
// a ping, and it cannot exempt a connection from the maximum age. Both are costly with thousands of clients.
import type { Server as GrpcServer } from '@grpc/grpc-js'
import type { Http2Server, ServerHttp2Session, ServerHttp2Stream } from 'node:http2'

/** A client authenticates again after this time, on a new connection or within its stream. */
export const REAUTHENTICATION_MS = 30 * 60_000
export const DRAIN_MS = 1_000
/** Connections that opened together reach their maximum age up to this fraction earlier or later. */
const AGE_SPREAD = 0.1
/** In units of `keepaliveMs`. This exceeds the interval of the clients' own pings, so the server rarely sends one. */
export const PING_AFTER = 1.5
const CLOSE_AFTER = 2
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2

export interface SessionOptions {
  /** A connection is closed twice this long after its last ping or response to a ping. */
  readonly keepaliveMs: number
  /** The methods that check their caller's token periodically. A connection that runs only these has no maximum age. */
  readonly recheckedPaths: ReadonlySet<string>
}

/** Returns a sequence in [0, 1) of which every part is evenly spread. */
export function createSpread(): () => number {
  let last = 0
  return () => (last = (last + GOLDEN_RATIO) % 1)
}

/** Call after the server's only connection injector has been created. */
export function superviseSessions(grpc: GrpcServer, options: SessionOptions): void {
  // grpc-js has no public way to its sessions. If this private field changes, the server does not start.
  const [server] = (grpc as unknown as { http2Servers: Map<Http2Server, unknown> }).http2Servers.keys()
  if (!server) throw new Error('grpc-js has created no HTTP/2 server')
  const spread = createSpread()
  server.on('session', (session) => {
    closeWhenSilent(session, options.keepaliveMs)
    const ageMs = REAUTHENTICATION_MS * (1 + AGE_SPREAD * (2 * spread() - 1))
    closeWhenOld(session, ageMs, options.recheckedPaths)
  })
}

function closeWhenSilent(session: ServerHttp2Session, keepaliveMs: number): void {
  let deadline: NodeJS.Timeout | undefined
  const silence = setTimeout(() => {
    if (session.destroyed) return
    deadline = setTimeout(() => session.destroy(), (CLOSE_AFTER - PING_AFTER) * keepaliveMs).unref()
    session.ping((error) => {
      if (!error) onHeard()
    })
  }, PING_AFTER * keepaliveMs).unref()
  const onHeard = (): void => {
    clearTimeout(deadline)
    silence.refresh()
  }
  session.on('ping', onHeard)
  session.once('close', () => {
    clearTimeout(silence)
    clearTimeout(deadline)
  })
}

function closeWhenOld(session: ServerHttp2Session, ageMs: number, recheckedPaths: ReadonlySet<string>): void {
  const paths = new Map<ServerHttp2Stream, string>()
  session.on('stream', (stream, headers) => {
    paths.set(stream as ServerHttp2Stream, headers[':path'] ?? '')
    stream.once('close', () => paths.delete(stream as ServerHttp2Stream))
  })
  const timer = setInterval(() => {
    // A client can keep its half of a stream open after the server has rejected the stream.
    const isRechecked = [...paths].map(([stream, path]) => recheckedPaths.has(path) && !stream.writableEnded)
    if (isRechecked.length > 0 && isRechecked.every(Boolean)) return
    session.close()
    setTimeout(() => session.destroy(), DRAIN_MS).unref()
  }, ageMs).unref()
  session.once('close', () => clearInterval(timer))
}
