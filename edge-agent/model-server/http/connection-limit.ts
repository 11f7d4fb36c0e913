// Limits client connections. At the limit, the connection that has been idle or stalled the longest gets a 503 and is
// closed. Rejecting new connections instead would let stalled clients lock out everyone, even kubelet probes.
import type { Server, ServerResponse } from 'node:http'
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
  /** That of the latest request. */
  response?: ServerResponse
  /** Counts the uses of all connections, up to this one's latest. */
  usedAt: number
}

export function limitConnections(server: Server, maximum: number, onEvicted: () => void): void {
  const connections = new Map<string, Connection>()
  const byHttp = new WeakMap<Socket, Connection>()
  let uses = 0
  // Evictions are rare, so they search. Keeping the connections in order would slow every request.
  const evict = () => {
    let oldest: [string, Connection] | undefined
    for (const entry of connections)
      if (!isComputing(entry[1]) && entry[1].usedAt < (oldest?.[1].usedAt ?? Infinity)) oldest = entry
    if (!oldest) return
    const [key, { tcp, http }] = oldest
    connections.delete(key)
    http?.write(TOO_MANY)
    ;(http ?? tcp).destroy()
    onEvicted()
  }
  const connect = (http: Socket) => {
    const connection = connections.get(socketKey(http))
    if (connection) byHttp.set(http, Object.assign(connection, { http, usedAt: ++uses }))
  }
  server.on('connection', (tcp: Socket) => {
    const key = socketKey(tcp)
    connections.set(key, { tcp, http: undefined, usedAt: ++uses })
    tcp.once('close', () => connections.get(key)?.tcp === tcp && connections.delete(key))
    if (!(server instanceof TlsServer)) connect(tcp)
    if (connections.size > maximum) evict()
  })
  server.on('secureConnection', connect)
  server.on('request', (request, response) => {
    const connection = byHttp.get(request.socket)
    if (!connection) return
    connection.response = response
    connection.usedAt = ++uses
  })
}

const isComputing = ({ response }: Connection): boolean =>
  response?.req.complete === true && !response.writableFinished

/** The key is the same for a TCP socket and the TLS socket that wraps it. */
function socketKey({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`
}
