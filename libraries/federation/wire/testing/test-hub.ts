// A fake hub for client tests. It serves real TLS, ALPN, gRPC and HTTP/1.1 and keeps blobs and uploads in memory. It
// can inject these faults: a disconnect at any byte, a corrupt or oversized body, and a stall.
import { createServer as createHttpServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type TLSSocket, createServer as createTlsServer } from 'node:tls'

import { Server as GrpcServer, ServerCredentials, type UntypedServiceImplementation } from '@grpc/grpc-js'

import { computeDigest } from '#util/digest.ts'
import { type HubEndpoint, formatHubAddress } from '../endpoint.ts'
import {
  type CollectionServer,
  CollectionService,
  type DistributionServer,
  DistributionService,
  type Parent,
  type ParticipationServer,
  ParticipationService,
} from '../generated/tributary.ts'
import { TRANSFER_LIMIT_HEADER, UPLOAD_HEADERS, blobPath } from '../protocol.ts'
import { type TestCertificate, testCertificate } from './certificate.ts'

export interface Fault {
  /** The connection is reset after this many bytes of the request's body. */
  readonly cutRequestAfter?: number
  /** The connection is reset after this many bytes of the response's body. */
  readonly cutResponseAfter?: number
  /** The response stalls after this many body bytes, with the connection left open. */
  readonly silentAfter?: number
  /** The response body is corrupted at this offset. */
  readonly flipByte?: number
  /** This many bytes are appended to the response body. */
  readonly extraBytes?: number
  /** The response omits content-length. */
  readonly hideLength?: boolean
  /** No response is sent. */
  readonly silent?: boolean
  readonly status?: number
  readonly title?: string
  /** The update is stored, but the connection is reset before the response. */
  readonly cutBeforeAnswer?: boolean
}

export interface UploadState {
  received: Buffer
  accepted: boolean
  readonly headers: Record<string, string>
}

export interface ReceivedRequest {
  readonly method: string
  readonly path: string
  readonly token: string
  readonly range: string | undefined
  readonly offset: string | undefined
  readonly limit: string | undefined
}

interface Services {
  readonly participation?: ParticipationServer
  readonly distribution?: DistributionServer
  readonly collection?: Partial<CollectionServer>
}

export class TestHub {
  readonly blobs = new Map<string, Buffer>()
  readonly uploads = new Map<string, UploadState>()
  readonly requests: ReceivedRequest[] = []
  /** A queue: each request consumes one fault. */
  faults: Fault[] = []
  /** If set, every upload gets this error response. */
  verdict: { status: number; title: string; detail: string } | undefined
  endpoint: HubEndpoint = { host: '127.0.0.1', port: 0, authority: '', readToken: async () => 'a-token' }
  readonly #sockets = new Set<TLSSocket>()
  readonly #grpc = new GrpcServer()
  #close: () => void = () => {}

  /** @param tls the server certificate. Defaults to a hub certificate from a fresh CA. */
  static async start(services: Services = {}, tls?: TestCertificate): Promise<TestHub> {
    const hub = new TestHub()
    await hub.#listen(tls ?? (await testCertificate()), services)
    return hub
  }

  /** Describes this server as an edge controller. */
  parent(tier: string, epoch: number): Parent {
    const { authority: certificate } = this.endpoint
    return { tier, epoch, address: formatHubAddress(this.endpoint), certificate }
  }

  addBlob(bytes: Uint8Array): { digest: string; size: number } {
    const digest = computeDigest(bytes)
    this.blobs.set(blobPath(digest), Buffer.from(bytes))
    return { digest, size: bytes.byteLength }
  }

  /** Simulates a link failure. */
  cutConnections(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  close(): void {
    this.#close()
    this.#grpc.forceShutdown()
    this.cutConnections()
  }

  async #listen(tls: TestCertificate, services: Services): Promise<void> {
    if (services.participation) this.#addService(ParticipationService, services.participation)
    if (services.distribution) this.#addService(DistributionService, services.distribution)
    if (services.collection) this.#addService(CollectionService, services.collection)
    const injector = this.#grpc.createConnectionInjector(ServerCredentials.createInsecure())
    const http = createHttpServer((request, response) => {
      const { socket } = request
      this.#handle(request, response).catch(() => socket.destroy())
    })
    const options = { key: tls.key, cert: tls.certificate, ALPNProtocols: ['h2', 'http/1.1'] }
    const server = createTlsServer(options, (socket) => {
      this.#sockets.add(socket)
      socket.on('close', () => this.#sockets.delete(socket))
      socket.on('error', () => {})
      if (socket.alpnProtocol === 'h2') injector.injectConnection(socket)
      else http.emit('connection', socket)
    })
    server.on('tlsClientError', () => {})
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const { port } = server.address() as AddressInfo
    this.endpoint = { ...this.endpoint, port, authority: tls.authority }
    this.#close = () => server.close()
  }

  #addService(
    service: typeof ParticipationService | typeof DistributionService | typeof CollectionService,
    implementation: unknown,
  ): void {
    this.#grpc.addService(service, implementation as UntypedServiceImplementation)
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.#record(request)
    const fault = this.faults.shift() ?? {}
    if (fault.silent) return
    if (fault.status !== undefined) {
      sendProblem(response, {
        status: fault.status,
        title: fault.title ?? 'Fault',
        detail: 'as the test wants',
      })
    } else if (request.method === 'GET' || request.url?.includes('/blobs/'))
      this.#sendBlob(request, response, fault)
    else if (this.verdict) sendProblem(response, this.verdict)
    else if (request.method === 'HEAD') this.#sendOffset(request, response)
    else await this.#receiveUpload(request, response, fault)
  }

  #record({ method = '', url = '', headers }: IncomingMessage): void {
    const offset = headers[UPLOAD_HEADERS.offset]
    this.requests.push({
      method,
      path: url,
      token: (headers.authorization ?? '').replace('Bearer ', ''),
      range: headers.range,
      limit: typeof headers[TRANSFER_LIMIT_HEADER] === 'string' ? headers[TRANSFER_LIMIT_HEADER] : undefined,
      offset: typeof offset === 'string' ? offset : undefined,
    })
  }

  #sendBlob(request: IncomingMessage, response: ServerResponse, fault: Fault): void {
    const blob = this.blobs.get(request.url ?? '')
    if (!blob) {
      sendProblem(response, { status: 404, title: 'UnknownBlob', detail: 'no such blob' })
      return
    }
    const start = Number(/^bytes=(\d+)-$/.exec(request.headers.range ?? '')?.[1] ?? 0)
    const body = corrupt(blob.subarray(start), fault)
    if (start > 0) response.setHeader('content-range', `bytes ${start}-${blob.length - 1}/${blob.length}`)
    if (!fault.hideLength) response.setHeader('content-length', body.length)
    response.writeHead(start > 0 ? 206 : 200)
    if (fault.silentAfter === undefined) endOrCut(response, body, fault.cutResponseAfter ?? Infinity)
    else response.write(body.subarray(0, fault.silentAfter))
  }

  #sendOffset(request: IncomingMessage, response: ServerResponse): void {
    const state = this.uploads.get(request.url ?? '')
    response.setHeader(UPLOAD_HEADERS.offset, state?.received.length ?? 0)
    if (state?.accepted) response.setHeader(UPLOAD_HEADERS.complete, '?1')
    response.writeHead(200).end()
  }

  async #receiveUpload(request: IncomingMessage, response: ServerResponse, fault: Fault): Promise<void> {
    const { headers } = request
    const state = this.#upload(request)
    if (Number(headers[UPLOAD_HEADERS.offset]) !== state.received.length) {
      response.setHeader(UPLOAD_HEADERS.offset, state.received.length)
      sendProblem(response, { status: 409, title: 'OffsetMismatch', detail: 'elsewhere' })
      return
    }
    await receive(request, state, fault.cutRequestAfter ?? Infinity)
    const complete = state.received.length === Number(headers[UPLOAD_HEADERS.length])
    if (complete) state.accepted = computeDigest(state.received) === headers[UPLOAD_HEADERS.digest]
    if (fault.cutBeforeAnswer) throw new Error('cut')
    response.setHeader(UPLOAD_HEADERS.offset, state.received.length)
    if (state.accepted) response.setHeader(UPLOAD_HEADERS.complete, '?1')
    response.writeHead(state.accepted ? 201 : 204).end()
  }

  #upload({ url = '', headers }: IncomingMessage): UploadState {
    const state = this.uploads.getOrInsertComputed(url, () => ({
      received: Buffer.alloc(0),
      accepted: false,
      headers: {},
    }))
    for (const name of Object.values(UPLOAD_HEADERS)) state.headers[name] = String(headers[name])
    return state
  }
}

function endOrCut(response: ServerResponse, body: Buffer, cutAfter: number): void {
  if (cutAfter >= body.length) response.end(body)
  else if (cutAfter === 0) response.socket?.destroy()
  else response.write(body.subarray(0, cutAfter), () => response.socket?.destroy())
}

function corrupt(bytes: Buffer, { flipByte, extraBytes }: Fault): Buffer {
  const copy = Buffer.concat([bytes, Buffer.alloc(extraBytes ?? 0)])
  if (flipByte !== undefined && flipByte < bytes.length)
    copy.writeUInt8(copy.readUInt8(flipByte) ^ 1, flipByte)
  return copy
}

/** @throws Error to make the caller reset the connection */
async function receive(request: IncomingMessage, state: UploadState, cutAfter: number): Promise<void> {
  let taken = 0
  for await (const chunk of request as AsyncIterable<Buffer>) {
    state.received = Buffer.concat([state.received, chunk.subarray(0, Math.max(0, cutAfter - taken))])
    taken += chunk.length
    if (taken >= cutAfter) throw new Error('cut')
  }
}

function sendProblem(
  response: ServerResponse,
  problem: { status: number; title: string; detail: string },
): void {
  response.setHeader('content-type', 'application/problem+json')
  response.writeHead(problem.status).end(JSON.stringify(problem))
}
