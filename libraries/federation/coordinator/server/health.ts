// Serves /healthz, /readyz and /metrics without TLS. A check that throws is reported as failed.

import { once } from 'node:events'
import * as http from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Registry } from 'prom-client'
import { getErrorMessage } from '#util/errors.ts'

/** Returns undefined when healthy, otherwise a description of the problem. */
export type HealthCheck = () => string | undefined

export interface HealthOptions {
  /** With port 0, the server listens on any free port. */
  port: number
  /** Defaults to all addresses. */
  host?: string | undefined
  registry: Registry
  live?: Record<string, HealthCheck> | undefined
  ready?: Record<string, HealthCheck> | undefined
}

export interface HealthServer {
  readonly port: number
  close(): Promise<void>
}

interface HealthResponse {
  status: number
  type: string
  body: string
  headers?: Record<string, string>
}

const TEXT = 'text/plain; charset=utf-8'

export async function startHealthServer(options: HealthOptions): Promise<HealthServer> {
  const server = http.createServer({ requestTimeout: 10_000, headersTimeout: 5_000, maxHeaderSize: 16_384 })
  server.on('request', (request, response) => {
    respond(options, request, response).catch((error: unknown) => {
      response.destroy(error instanceof Error ? error : undefined)
    })
  })
  await once(server.listen(options.port, options.host), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => {
          resolve()
        })
        server.closeAllConnections()
      }),
  }
}

async function respond(
  options: HealthOptions,
  request: http.IncomingMessage,
  response: http.ServerResponse,
): Promise<void> {
  const { status, type, body, headers } = await route(options, request)
  response.writeHead(status, { ...headers, 'content-type': type, 'content-length': Buffer.byteLength(body) })
  response.end(request.method === 'HEAD' ? undefined : body)
}

async function route(options: HealthOptions, request: http.IncomingMessage): Promise<HealthResponse> {
  if (request.method !== 'GET' && request.method !== 'HEAD')
    return { ...plain(405, 'GET or HEAD only\n'), headers: { allow: 'GET, HEAD' } }
  switch (request.url?.split('?')[0]) {
    case '/healthz':
      return runChecks(options.live ?? {})
    case '/readyz':
      return runChecks(options.ready ?? {})
    case '/metrics':
      return { status: 200, type: options.registry.contentType, body: await options.registry.metrics() }
    default:
      return plain(404, 'not found\n')
  }
}

function runChecks(checks: Record<string, HealthCheck>): HealthResponse {
  const results = Object.entries(checks).map(([name, check]) => ({ name, problem: runCheck(check) }))
  const lines = results.map(({ name, problem }) =>
    problem === undefined ? `[+] ${name}` : `[-] ${name}: ${problem}`,
  )
  const failed = results.some(({ problem }) => problem !== undefined)
  return plain(failed ? 503 : 200, [...lines, failed ? 'failed' : 'ok', ''].join('\n'))
}

function runCheck(check: HealthCheck): string | undefined {
  try {
    return check()
  } catch (error) {
    return getErrorMessage(error)
  }
}

function plain(status: number, body: string): HealthResponse {
  return { status, type: TEXT, body }
}
