// Opens the server's HTTP or HTTPS port, with timeouts for slow clients and a connection limit.
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { createSecureContext } from 'node:tls'

import { getRequestListener } from '@hono/node-server'
import type { Hono } from 'hono'
import type { Logger } from 'pino'

import { readFileBounded } from '#lib/files/bounded.ts'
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
const MAX_PEM_BYTES = 1024 * 1024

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
  let current = await readKeyPair(dir).catch((error: unknown) => {
    const expected = 'expected a certificate in tls.crt and its key in tls.key, as PEM'
    throw new SettingsError(`--tls-folder ${dir}: ${expected}: ${String(error)}`)
  })
  const server = createTlsServer({ ...TIMEOUTS, ...current, handshakeTimeout: TIMEOUTS.headersTimeout })
  let lastError = ''
  const reloadCertificate = async () => {
    try {
      const next = await readKeyPair(dir)
      lastError = ''
      if (next.cert === current.cert) return
      server.setSecureContext(next)
      current = next
      log.info('reloaded the TLS certificate')
    } catch (error) {
      if (String(error) === lastError) return
      lastError = String(error)
      log.error({ error: lastError }, 'failed to reload the TLS certificate; keeping the previous one')
    }
  }
  return { server, reloadCertificate }
}

async function readKeyPair(dir: string): Promise<{ cert: string; key: string }> {
  const read = async (name: string) =>
    Buffer.from(await readFileBounded(join(dir, name), MAX_PEM_BYTES)).toString()
  const pair = { cert: await read('tls.crt'), key: await read('tls.key') }
  // createSecureContext() alone accepts empty files and a key of the wrong type.
  if (!new X509Certificate(pair.cert).checkPrivateKey(createPrivateKey(pair.key)))
    throw new Error('the key does not match the certificate')
  createSecureContext(pair)
  return pair
}
