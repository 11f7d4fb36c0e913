// Opens the server's HTTP or HTTPS port, with timeouts for slow clients and a connection limit.
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { type AddressInfo, Server as TcpServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

import { getRequestListener } from '@hono/node-server'
import type { Hono } from 'hono'
import type { Logger } from 'pino'

import { followFiles } from '#util/files/follow.ts'
import { parseKeyPair } from '#util/pem.ts'
import { limitConnections } from './connection-limit.ts'
import { SettingsError } from '../../settings-error.ts'

const TIMEOUTS = {
  headersTimeout: 10_000,
  requestTimeout: 30_000,
  keepAliveTimeout: 60_000,
  // By default, Node.js checks the header and request timeouts only every 30 s.
  connectionsCheckingInterval: 1_000,
}
/** Timeout for a client that stops reading its response. */
const INACTIVITY_MS = 60_000
const DRAIN_INTERVAL_MS = 20

/** Answers a request without the application's router, or returns false. */
export type Shortcut = (request: IncomingMessage, response: ServerResponse) => boolean

export interface PortOptions {
  readonly shortcut?: Shortcut
  /** Address to listen on; defaults to all interfaces. */
  readonly host?: string | undefined
  readonly port: number
  /** Directory with `tls.crt` and `tls.key`. If unset, the port serves plain HTTP. */
  readonly tlsFolder?: string | undefined
  readonly maximumConnections: number
  readonly onEvicted: () => void
  readonly log: Logger
}

export interface Port {
  readonly number: number
  readonly server: TcpServer
  /** @param listener another agent's listening socket. Without one, binds the address. */
  readonly listen: (listener?: object) => Promise<void>
  /** Reloads the certificate for new connections. If the new one is invalid, logs why and keeps the old one. */
  readonly reloadCertificate: () => Promise<void>
  /** Stops accepting connections, and waits up to `drainMs` for the requests in progress. */
  readonly close: (drainMs?: number) => Promise<void>
  /**
   * Moves the clients to another agent, and stops accepting after `lingerMs`. Closing an idle connection could cross a
   * request, so each ends with its next response, or else after `drainMs`.
   */
  readonly drain: (drainMs: number, lingerMs?: number) => Promise<void>
}

export async function openPort(app: Hono, options: PortOptions): Promise<Port> {
  const port = await createPort(app, options)
  await port.listen()
  return port
}

/** Returns a port that does not listen yet. */
export async function createPort(app: Hono, options: PortOptions): Promise<Port> {
  const { host, port, tlsFolder, maximumConnections, onEvicted, log } = options
  const { server, reloadCertificate } =
    tlsFolder === undefined
      ? { server: createServer(TIMEOUTS), reloadCertificate: async () => await Promise.resolve() }
      : await createHttpsServer(tlsFolder, log)
  server.setTimeout(INACTIVITY_MS)
  limitConnections(server, maximumConnections, onEvicted)
  // Hono's cleanup resets a rejected upload's connection after 500 ms, so the client would miss the error.
  const listener = getRequestListener(app.fetch, { autoCleanupIncoming: false })
  let isDraining = false
  server.on('request', (request, response) => {
    if (isDraining) response.setHeader('Connection', 'close')
    if (!options.shortcut?.(request, response)) listener(request, response).catch(() => response.destroy())
  })
  let number = port
  return {
    get number() {
      return number
    },
    server,
    reloadCertificate,
    listen: async (inherited) => {
      await once(server.listen(inherited ?? { port, ...(host !== undefined && { host }) }), 'listening')
      server.on('error', (error) => log.error({ error: String(error) }, 'failed to accept a connection'))
      number = (server.address() as AddressInfo).port
    },
    close: async (drainMs = 0) => await closeServer(server, drainMs),
    drain: async (drainMs, lingerMs = 0) => {
      isDraining = true
      await delay(lingerMs)
      // The HTTP server's own close() would also close the idle connections.
      TcpServer.prototype.close.call(server)
      await once(server, 'close', { signal: AbortSignal.timeout(drainMs) }).catch(() => undefined)
      server.closeAllConnections()
    },
  }
}

async function closeServer(server: Server, drainMs: number): Promise<void> {
  server.close()
  if (drainMs === 0) return
  // A keep-alive connection that was busy would otherwise stay open after its response.
  const closing = setInterval(() => server.closeIdleConnections(), DRAIN_INTERVAL_MS)
  await once(server, 'close', { signal: AbortSignal.timeout(drainMs) }).catch(() => undefined)
  clearInterval(closing)
}

async function createHttpsServer(
  dir: string,
  log: Logger,
): Promise<{ server: Server } & Pick<Port, 'reloadCertificate'>> {
  const paths = [join(dir, 'tls.crt'), join(dir, 'tls.key')]
  const pair = await followFiles({ what: 'the TLS certificate', paths, parse: parseKeyPair, log }).catch(
    (error: unknown) => {
      const expected = 'expected a certificate in tls.crt and its key in tls.key, as PEM'
      throw new SettingsError(`--tls-folder ${dir}: ${expected}: ${String(error)}`)
    },
  )
  const server = createTlsServer({ ...TIMEOUTS, ...pair.get(), handshakeTimeout: TIMEOUTS.headersTimeout })
  pair.onChange = (next) => server.setSecureContext(next)
  return { server, reloadCertificate: pair.reload }
}
