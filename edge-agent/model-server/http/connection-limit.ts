// Limits client connections. At the limit, the connection that has been idle or stalled the longest gets a 503 and is
// closed. Rejecting new connections instead would let stalled clients lock out everyone, even kubelet probes.
import type { IncomingMessage, Server } from 'node:http'
import type { Socket } from 'node:net'
import { Server as TlsServer } from 'node:tls'

const BODY = JSON.stringify({ error: 'the agent has too many connections; retry' })
const TOO_MANY = [
  'HTTP/1.1 503 Service Unavailable',
  'Connection: close',
  'Retry-After: 1',
  'Content-Type: application/json',
  `Content-Length: ${BODY.length}`,
  '',
  BODY,
].join('\r\n')

interface Connection {
  readonly tcp: Socket
  /** Undefined during a TLS handshake. */
  http: Socket | undefined
  /** The latest request. Cleared once its response is sent. */
  request?: IncomingMessage | undefined
}

export function limitConnections(server: Server, maximum: number, onEvicted: () => void): void {
  /** Least recently used first. */
  const connections = new Map<string, Connection>()
  const touch = (key: string, change: Partial<Connection>) => {
    const connection = connections.get(key)
    if (connection && connections.delete(key)) connections.set(key, Object.assign(connection, change))
  }
  const evict = () => {
    for (const [key, { tcp, http, request }] of connections) {
      if (request?.complete) continue
      connections.delete(key)
      http?.write(TOO_MANY)
      ;(http ?? tcp).destroy()
      onEvicted()
      return
    }
  }
  server.on('connection', (tcp: Socket) => {
    const key = socketKey(tcp)
    connections.set(key, { tcp, http: server instanceof TlsServer ? undefined : tcp })
    tcp.once('close', () => connections.get(key)?.tcp === tcp && connections.delete(key))
    if (connections.size > maximum) evict()
  })
  server.on('secureConnection', (http: Socket) => touch(socketKey(http), { http }))
  server.on('request', (request, response) => {
    const key = socketKey(request.socket)
    touch(key, { request })
    response.once(
      'finish',
      () => connections.get(key)?.request === request && touch(key, { request: undefined }),
    )
  })
}

/** The key is the same for a TCP socket and the TLS socket that wraps it. */
function socketKey({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`
}
