// Closes gRPC connections that are dead or too old. grpc-js can do both, but it also pings clients that have just sent
// a ping, and it cannot exempt a connection from the maximum age. Both are costly with thousands of clients.
import type { Server as GrpcServer } from '@grpc/grpc-js'
import type { Http2Server, ServerHttp2Session, ServerHttp2Stream } from 'node:http2'

/** A client authenticates again after this time, on a new connection or within its stream. */
export const REAUTHENTICATION_MS = 30 * 60_000
export const DRAIN_MS = 1_000
/** Connections that opened together reach their maximum age up to this fraction earlier or later. */
const AGE_SPREAD = 0.1
/**
 * When to ping a silent agent, in units of `keepaliveMs`. This exceeds the interval of its own pings, so the server
 * rarely sends one. Other clients may be busy training: they are pinged earlier, and have longer to respond.
 */
export const PING_AFTER = 1.5
const CLOSE_AFTER = 2
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2

export interface SessionOptions {
  /** A connection is closed twice this long after its last ping or response to a ping. */
  readonly keepaliveMs: number
  /** The methods that check their caller's token periodically. A connection that runs only these has no maximum age. */
  readonly recheckedPaths: ReadonlySet<string>
}

/** The open connections, keyed by peer address, because grpc-js reveals nothing else about a call's connection. */
const connections = new Map<string, { readonly session: ServerHttp2Session; silentMs: number }>()

/**
 * Returns a function that tells how long the peer had been silent when its stream ended. That is 0 unless the server
 * closed the connection because its pings got no response. Call `watchSilence` while the stream is still open.
 */
export function watchSilence(call: { getPeer(): string }): () => number {
  const connection = connections.get(call.getPeer())
  return () => connection?.silentMs ?? 0
}

/** Calls `onResponse` if the client of the call responds to a ping. Clients of every release do. */
export function pingClient(call: { getPeer(): string }, onResponse: () => void): void {
  const { session } = connections.get(call.getPeer()) ?? {}
  if (!session || session.destroyed) return
  session.ping((error) => {
    if (!error) onResponse()
  })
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
    const isRechecked = trackStreams(session, options.recheckedPaths)
    closeWhenSilent(session, options.keepaliveMs, isRechecked)
    closeWhenOld(session, REAUTHENTICATION_MS * (1 + AGE_SPREAD * (2 * spread() - 1)), isRechecked)
  })
}

/** Returns a function that tells whether the session has streams, all of which are rechecked. */
function trackStreams(session: ServerHttp2Session, recheckedPaths: ReadonlySet<string>): () => boolean {
  const paths = new Map<ServerHttp2Stream, string>()
  session.on('stream', (stream, headers) => {
    paths.set(stream, headers[':path'] ?? '')
    stream.once('close', () => paths.delete(stream))
  })
  // A client can keep its half of a stream open after the server has rejected the stream.
  return () =>
    paths.size > 0 && [...paths].every(([stream, path]) => recheckedPaths.has(path) && !stream.writableEnded)
}

function closeWhenSilent(session: ServerHttp2Session, keepaliveMs: number, isRechecked: () => boolean): void {
  const peer = `${session.socket.remoteAddress}:${session.socket.remotePort}`
  const connection = { session, silentMs: 0 }
  connections.set(peer, connection)
  const close = (): void => {
    connection.silentMs = CLOSE_AFTER * keepaliveMs
    session.destroy()
  }
  let timer: NodeJS.Timeout | undefined
  const ping = (timeoutMs: number): void => {
    if (session.destroyed) return
    // If this process was stalled, the response may be waiting, so read the sockets once more.
    const deadline = setTimeout(() => setImmediate(() => timer === deadline && close()), timeoutMs)
    timer = deadline.unref()
    session.ping((error) => {
      if (!error) onHeard()
    })
  }
  const onHeard = (): void => {
    clearTimeout(timer)
    const waitMs = (isRechecked() ? PING_AFTER : 1) * keepaliveMs
    timer = setTimeout(ping, waitMs, CLOSE_AFTER * keepaliveMs - waitMs).unref()
  }
  onHeard()
  session.on('ping', onHeard).once('stream', onHeard)
  session.once('close', () => {
    clearTimeout(timer)
    if (connections.get(peer) === connection) connections.delete(peer)
  })
}

function closeWhenOld(session: ServerHttp2Session, ageMs: number, isRechecked: () => boolean): void {
  const timer = setInterval(() => {
    if (isRechecked()) return
    session.close()
    setTimeout(() => session.destroy(), DRAIN_MS).unref()
  }, ageMs).unref()
  session.once('close', () => clearInterval(timer))
}
