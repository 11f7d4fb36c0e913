// Serves gRPC and HTTP on one TLS port. ALPN selects the protocol: `h2` goes to grpc-js and `http/1.1` to node:http.
// Keepalive pings (gRPC) and idle timeouts (HTTP) close dead connections.
import { once } from 'node:events'
import {
  Server as GrpcServer,
  ServerCredentials,
  type ServerInterceptor,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js'
import { createServer as createHttpServer, type RequestListener, type Server as HttpServer } from 'node:http'
import { createServer as createTcpServer, type AddressInfo, type Server as TcpServer } from 'node:net'
import { createServer as createTlsServer, type TLSSocket } from 'node:tls'
import { MAX_MESSAGE_BYTES } from '#federation/wire/protocol.ts'
import { Connections, type ConnectionLimits } from './connections.ts'
import { limitCalls, limitRequests } from './overload.ts'
import { DRAIN_MS, superviseSessions } from './sessions.ts'
import { isRechecking } from './streams.ts'

export interface MuxOptions {
  readonly key: string
  readonly certificate: string
  /** If undefined, the server listens on all IPv4 and IPv6 addresses. */
  readonly host: string | undefined
  readonly port: number
  readonly services: readonly {
    definition: Parameters<GrpcServer['addService']>[0]
    implementation: UntypedServiceImplementation
    /** Exempts the service from the connection limit. */
    bypassesLimit?: boolean
  }[]
  readonly onRequest: RequestListener
  readonly keepaliveMs: number
  /** Timeout for receiving the headers of an HTTP request. */
  readonly idleMs: number
  readonly onConnectionError: (error: Error) => void
  readonly limits?: ConnectionLimits
  /** This server's name in messages. Defaults to the hub. */
  readonly self?: string
}

export interface MuxServer {
  readonly port: number
  /** Applies to new connections. */
  setCertificate(pair: Pick<MuxOptions, 'key' | 'certificate'>): void
  close(): Promise<void>
}

const HANDSHAKE_TIMEOUT_MS = 10_000
const MAX_HEADER_BYTES = 32 * 1024
const MAX_STREAMS_PER_CONNECTION = 100
/** Idle time before TCP keepalive probes start on an HTTP connection. The probes detect a dead peer after another 10 s. */
const PROBE_IDLE_MS = 15_000
/** How many times per `idleMs` the HTTP timeouts are checked. */
const CHECKS_PER_IDLE_PERIOD = 6

export async function startMuxServer(options: MuxOptions): Promise<MuxServer> {
  const connections = new Connections(options.limits)
  const always = new Set(
    options.services.flatMap(({ definition, bypassesLimit }) =>
      bypassesLimit ? Object.values(definition).map(({ path }) => path) : [],
    ),
  )
  const overload = { connections, always, self: options.self }
  const grpc = grpcServer(options, limitCalls(overload))
  const injector = grpc.createConnectionInjector(ServerCredentials.createInsecure())
  superviseSessions(grpc, { keepaliveMs: options.keepaliveMs, recheckedPaths: listRecheckedPaths(options) })
  const http = httpServer(options, limitRequests(overload, options.onRequest))
  const tls = createTlsServer({
    key: options.key,
    cert: options.certificate,
    ALPNProtocols: ['h2', 'http/1.1'],
    minVersion: 'TLSv1.2',
    handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
  })
  tls.on('tlsClientError', options.onConnectionError)
  tls.on('secureConnection', (socket: TLSSocket) => {
    socket.setNoDelay(true)
    socket.on('error', options.onConnectionError)
    if (socket.alpnProtocol === 'h2') injector.injectConnection(socket)
    else http.emit('connection', socket.setKeepAlive(true, PROBE_IDLE_MS))
  })
  const tcp = createTcpServer((socket) => {
    connections.add(socket, () => tls.emit('connection', socket))
  })
  const port = await listen(tcp, options)
  return {
    port,
    setCertificate: ({ key, certificate: cert }) =>
      tls.setSecureContext({ key, cert, minVersion: 'TLSv1.2' }),
    close: async () => {
      const closed = new Promise<void>((resolve) => tcp.close(() => resolve()))
      injector.drain(DRAIN_MS)
      http.closeIdleConnections()
      const force = setTimeout(() => connections.destroyAll(), DRAIN_MS)
      await closed
      clearTimeout(force)
      grpc.forceShutdown()
      http.close()
    },
  }
}

function listRecheckedPaths({ services }: MuxOptions): Set<string> {
  return new Set(
    services.flatMap(({ definition, implementation }) =>
      Object.entries(definition).flatMap(([name, { path }]) =>
        isRechecking(implementation[name]) ? path : [],
      ),
    ),
  )
}

function grpcServer(options: MuxOptions, interceptor: ServerInterceptor): GrpcServer {
  const server = new GrpcServer({
    interceptors: [interceptor],
    'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
    'grpc.max_send_message_length': MAX_MESSAGE_BYTES,
    'grpc.max_concurrent_streams': MAX_STREAMS_PER_CONNECTION,
    'grpc.enable_channelz': 0,
  })
  for (const { definition, implementation } of options.services) server.addService(definition, implementation)
  return server
}

function httpServer(options: MuxOptions, onRequest: RequestListener): HttpServer {
  const checkMs = Math.ceil(options.idleMs / CHECKS_PER_IDLE_PERIOD)
  const server = createHttpServer(
    {
      maxHeaderSize: MAX_HEADER_BYTES,
      headersTimeout: options.idleMs - checkMs,
      connectionsCheckingInterval: checkMs,
      keepAliveTimeout: 60_000,
      // A body may take long on a slow link, so only stalled transfers time out (uploads.ts, blob-server.ts).
      requestTimeout: 0,
    },
    onRequest,
  )
  // node:http enforces timeouts only after a 'listening' event. This server never listens, so emit the event here.
  server.emit('listening')
  return server
}

async function listen(server: TcpServer, { host, port }: MuxOptions): Promise<number> {
  await once(server.listen({ port, host }), 'listening')
  return (server.address() as AddressInfo).port
}
