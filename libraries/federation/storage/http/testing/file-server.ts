// An HTTPS server for download tests. It serves ranges as RFC 9110 describes, unless a test makes it misbehave.
import { once } from 'node:events'
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { selfSignedCertificate, type TestCertificate } from '#federation/wire/testing/certificate.ts'

export type Handler = (request: IncomingMessage, response: ServerResponse) => void

export interface FileServer {
  readonly origin: string
  readonly port: number
  readonly requests: { url: string; headers: IncomingHttpHeaders }[]
  /** Each handler answers one request, and the last one all others. Also clears `requests`. */
  answer(...handlers: Handler[]): void
  close(): void
}

/** This process trusts the server's certificate from then on. */
export async function startFileServer(tls?: TestCertificate, address = '127.0.0.1'): Promise<FileServer> {
  const { key, certificate, authority } = tls ?? (await selfSignedCertificate(address))
  setDefaultCACertificates([...getCACertificates('default'), authority])
  const requests: FileServer['requests'] = []
  let handlers: Handler[] = []
  const server = createServer({ key, cert: certificate }, (request, response) => {
    requests.push({ url: request.url ?? '', headers: request.headers })
    ;(handlers[requests.length - 1] ?? handlers.at(-1))?.(request, response)
  })
  await once(server.listen(0, address), 'listening')
  const { port } = server.address() as AddressInfo
  return {
    origin: `https://${address}:${port}`,
    port,
    requests,
    answer: (...given) => {
      handlers = given
      requests.length = 0
    },
    close: () => server.close().closeAllConnections(),
  }
}

interface Behavior {
  readonly etag?: string
  /** Closes the connection after this many bytes of the body. */
  readonly cutAfter?: number
  readonly ignores?: 'range' | 'if-range'
  /** Replaces 206. */
  readonly rangeStatus?: number
  readonly headers?: OutgoingHttpHeaders
}

export function serveFile(file: Uint8Array, behavior: Behavior = {}): Handler {
  const { etag, cutAfter, ignores, headers, rangeStatus = 206 } = behavior
  return (request, response) => {
    const { range, 'if-range': validator = etag } = request.headers
    const isRange =
      range !== undefined && ignores !== 'range' && (ignores === 'if-range' || validator === etag)
    const start = isRange ? Number(/\d+/.exec(range)?.[0]) : 0
    if (isRange && start >= file.length) return void response.writeHead(416).end()
    response.writeHead(isRange ? rangeStatus : 200, {
      'content-length': file.length - start,
      ...(etag !== undefined && { etag }),
      ...headers,
      ...(isRange && { 'content-range': `bytes ${start}-${file.length - 1}/${file.length}` }),
    })
    sendBody(response, file.subarray(start), cutAfter)
  }
}

function sendBody(response: ServerResponse, body: Uint8Array, cutAfter = Infinity): void {
  if (cutAfter >= body.length) response.end(body)
  else response.write(body.subarray(0, cutAfter), () => response.socket?.end())
}

export function reply(status: number, headers: OutgoingHttpHeaders = {}, body = ''): Handler {
  return (_request, response) => void response.writeHead(status, headers).end(body)
}
