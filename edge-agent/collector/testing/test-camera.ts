// An HTTP server that stands in for a camera. It checks Digest logins with its own arithmetic, not the collector's.
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { type IncomingMessage, type RequestListener, type ServerResponse, createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'

export interface TestCamera extends Disposable {
  readonly origin: string
  /** The target and Authorization header of each request. */
  readonly requests: { readonly url: string; readonly authorization: string }[]
}

export async function startCamera(
  listener: RequestListener,
  { host = '127.0.0.1', tls }: { host?: string; tls?: { cert: string; key: string } } = {},
): Promise<TestCamera> {
  const requests: TestCamera['requests'] = []
  const server = tls ? createTlsServer(tls) : createServer()
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    requests.push({ url: request.url ?? '', authorization: request.headers.authorization ?? '' })
    listener(request, response)
  })
  await once(server.listen(0, host), 'listening')
  return {
    origin: `${tls ? 'https' : 'http'}://${host}:${(server.address() as AddressInfo).port}`,
    requests,
    [Symbol.dispose]: () => {
      server.close().closeAllConnections()
    },
  }
}

/** Requires a Digest login as `admin`. Each nonce expires after three requests. */
export function requireDigest(password: string, listener: RequestListener): RequestListener {
  const uses = new Map<string, number>()
  const md5 = (...parts: string[]) => hash('md5', parts.join(':'))
  return (request, response) => {
    const header = request.headers.authorization ?? ''
    const field = (name: string) => new RegExp(`\\b${name}="?([^",]*)`).exec(header)?.[1] ?? ''
    const nonce = field('nonce')
    const count = (uses.get(field('nonce')) ?? Infinity) + 1
    const secret = md5('admin', 'camera', password)
    const target = md5('GET', request.url ?? '')
    const expected = md5(secret, nonce, count.toString(16).padStart(8, '0'), field('cnonce'), 'auth', target)
    if (count <= 3 && field('response') === expected) {
      uses.set(nonce, count)
      listener(request, response)
      return
    }
    const next = `nonce${uses.size}`
    uses.set(next, 0)
    response.statusCode = 401
    response.setHeader('www-authenticate', [
      'Basic realm="camera"',
      `Digest realm="camera", qop="auth", nonce="${next}"`,
    ])
    response.end('log in')
  }
}

/** Starts an MJPEG response without Content-Length. Returns a function that sends a frame. */
export function startStream(response: ServerResponse): (frame: Uint8Array) => void {
  response.writeHead(200, { 'content-type': 'multipart/x-mixed-replace; boundary=frame' }).flushHeaders()
  return (frame) => {
    response.write(Buffer.concat([Buffer.from('\r\n--frame\r\nContent-Type: image/jpeg\r\n\r\n'), frame]))
  }
}
