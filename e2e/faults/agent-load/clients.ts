// Loopback HTTP clients for an agent: `send` makes a complete request, `stall` leaves requests unfinished.
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { connect, type Socket } from 'node:net'
import { finished } from 'node:stream/promises'

const HOST = '127.0.0.1'
const TIMEOUT_MS = 60_000
/** The agent's listen backlog is 511. */
const CONNECT_BATCH_SIZE = 250

export interface Payload {
  readonly body: string | Uint8Array
  readonly headers?: Record<string, string>
  /** Defaults to the inference route of the digits model. */
  readonly path?: string
}

const INFER = '/v2/models/city.digits/infer'
/** Opens a new connection per request, but still requests keep-alive, as most clients do. */
const ONE_USE = { agent: new Agent(), headers: { Connection: 'keep-alive' } }

/** Returns the HTTP status, or the error code if the connection fails. */
export async function send(port: number, { body, headers, path = INFER }: Payload): Promise<string> {
  const outgoing = request({
    host: HOST,
    port,
    path,
    method: 'POST',
    agent: ONE_USE.agent,
    headers: { ...ONE_USE.headers, ...headers },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  outgoing.on('error', () => {})
  try {
    const [response] = (await once(outgoing.end(body), 'response')) as [IncomingMessage]
    await finished(response.resume())
    return String(response.statusCode)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error)
  }
}

export function formatRequestHead(contentLength: number): string {
  return `POST ${INFER} HTTP/1.1\r\nHost: agent\r\nContent-Length: ${contentLength}\r\n\r\n`
}

/** Opens `count` connections that send `parts` and then stall. The caller must destroy the sockets. */
export async function stall(
  port: number,
  count: number,
  parts: readonly (string | Uint8Array)[],
): Promise<Socket[]> {
  const sockets: Socket[] = []
  const open = async () => {
    const socket = connect(port, HOST).on('error', () => {})
    sockets.push(socket.resume())
    for (const part of parts) await new Promise((resolve) => socket.write(part, resolve))
  }
  while (sockets.length < count)
    await Promise.all(Array.from({ length: Math.min(CONNECT_BATCH_SIZE, count - sockets.length) }, open))
  return sockets
}
