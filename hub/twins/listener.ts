// The TLS listener of the twins API: its certificate, timeouts and connection limits.
import { once } from 'node:events'
import type { RequestListener } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { Logger } from 'pino'
import { TWINS_TLS_SECRET } from '#federation/wire/twins-api.ts'
import type { WallClock } from '#util/clock.ts'
import { getErrorMessage } from '#util/errors.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import { Slots } from './slots.ts'

const RELOAD_MS = 5_000
const SERVER_OPTIONS = {
  handshakeTimeout: 10_000,
  headersTimeout: 10_000,
  requestTimeout: 10_000,
  connectionsCheckingInterval: 5_000,
  keepAliveTimeout: 30_000,
  maxHeaderSize: 16_384,
}
/** Closes a connection on which no byte moves, also in the middle of a response. Streams have heartbeats. */
const IDLE_MS = 60_000

/** PEM-encoded. */
interface KeyPair {
  readonly key: string
  readonly certificate: string
}

export interface ListenerOptions {
  /** With port 0, any free port. */
  readonly port: number
  readonly host?: string | undefined
  /** A function is called every few seconds, so the certificate may appear late or be replaced. */
  readonly tls: KeyPair | (() => Promise<KeyPair>)
  readonly connectionsPerAddress: number
  readonly onRefused: () => void
  readonly clock: WallClock
  readonly logger: Logger
}

export interface Listener {
  readonly port: number
  close(): Promise<void>
}

export async function listen(options: ListenerOptions, onRequest: RequestListener): Promise<Listener> {
  const { tls, connectionsPerAddress: each, clock } = options
  const server = createServer(SERVER_OPTIONS, onRequest).setTimeout(IDLE_MS)
  const slots = new Slots<string | undefined>({ each, total: 2 * each })
  // Unlike closeAllConnections(), this includes connections in their handshake.
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    const free = slots.take(socket.remoteAddress)
    if (typeof free === 'function') {
      sockets.add(socket.once('close', free).once('close', () => sockets.delete(socket)))
      return
    }
    options.onRefused()
    socket.destroy()
  })
  const load = createCertificateLoader(server, options)
  await load()
  await once(server.listen(options.port, options.host), 'listening')
  server.on('error', (error) =>
    options.logger.warn({ err: error }, 'the twins API cannot accept a connection'),
  )
  const stop = new AbortController()
  const reloading = (async () => {
    while (typeof tls === 'function' && !stop.signal.aborted) {
      await load()
      await sleepUnlessAborted(RELOAD_MS, stop.signal, clock)
    }
  })()
  return {
    port: (server.address() as AddressInfo).port,
    close: async () => {
      stop.abort()
      const closed = once(server.close(), 'close')
      for (const socket of sockets) socket.destroy()
      await Promise.all([closed, reloading])
    },
  }
}

/** Keeps the last good certificate if the next one is missing or broken. Without any, handshakes fail. */
function createCertificateLoader(server: Server, { tls, logger }: ListenerOptions): () => Promise<void> {
  let loaded: string | undefined
  let problem: string | undefined
  return async () => {
    try {
      const { key, certificate } = typeof tls === 'function' ? await tls() : tls
      if (certificate !== loaded) server.setSecureContext({ key, cert: certificate })
      loaded = certificate
      problem = undefined
    } catch (error) {
      const detail = getErrorMessage(error)
      const remedy = `the operator creates the Secret ${TWINS_TLS_SECRET} when it starts`
      if (detail !== problem)
        logger.warn({ detail }, `cannot load the certificate of the twins API; ${remedy}`)
      problem = detail
    }
  }
}
