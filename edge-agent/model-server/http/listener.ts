// Opens the server's HTTP or HTTPS port, with timeouts for slow clients and a connection limit.
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'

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

export interface PortOptions {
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
  /** Reloads the certificate for new connections. If the new one is invalid, logs why and keeps the old one. */
  readonly reloadCertificate: () => Promise<void>
  /** Stops accepting connections, and waits up to `drainMs` for the requests in progress. */
  readonly close: (drainMs?: number) => Promise<void>
}

export async function openPort(app: Hono, options: PortOptions): Promise<Port> {
  const { host, port, tlsFolder, maximumConnections, onEvicted, log } = options
  const { server, reloadCertificate } =
    tlsFolder === undefined
      ? { server: createServer(TIMEOUTS), reloadCertificate: async () => await Promise.resolve() }
      : await createHttpsServer(tlsFolder, log)
  server.setTimeout(INACTIVITY_MS)
  limitConnections(server, maximumConnections, onEvicted)
  // Hono's cleanup resets a rejected upload's connection after 500 ms, so the client would miss the error.
  const listener = getRequestListener(app.fetch, { autoCleanupIncoming: false })
  server.on('request', (request, response) => {
    listener(request, response).catch(() => response.destroy())
  })
  await once(server.listen({ port, ...(host !== undefined && { host }) }), 'listening')
  server.on('error', (error) => log.error({ error: String(error) }, 'failed to accept a connection'))
  const close = async (drainMs = 0) => await closeServer(server, drainMs)
  return { number: (server.address() as AddressInfo).port, reloadCertificate, close }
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
