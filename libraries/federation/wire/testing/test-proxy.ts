// An HTTP CONNECT proxy for tests. It forwards every tunnel to one local port and records the requested targets.
import { once } from 'node:events'
import { type IncomingMessage, createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import type { Duplex } from 'node:stream'

export class TestProxy {
  readonly #server = createServer()
  readonly #sockets = new Set<Duplex>()
  /** The `host:port` of each CONNECT request. */
  readonly targets: string[] = []
  /** The credentials of each request; empty if it had none. */
  readonly credentials: string[] = []

  /** @param port the local port that all tunnels go to */
  static async start(port: number): Promise<TestProxy> {
    const proxy = new TestProxy()
    proxy.#server.on('connect', (request, socket) => proxy.#tunnel(request, socket, port))
    proxy.#server.listen(0, '127.0.0.1')
    await once(proxy.#server, 'listening')
    return proxy
  }

  get url(): URL {
    return new URL(`http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`)
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  #tunnel({ url = '', headers }: IncomingMessage, socket: Duplex, port: number): void {
    this.targets.push(url)
    const [, basic = ''] = (headers['proxy-authorization'] ?? '').split(' ')
    this.credentials.push(Buffer.from(basic, 'base64').toString())
    const target = connect(port, '127.0.0.1', () => {
      socket.write('HTTP/1.1 200 Connection established\r\n\r\n')
      target.pipe(socket)
      socket.pipe(target)
    })
    for (const end of [target, socket]) {
      this.#sockets.add(end)
      end.on('error', () => undefined)
      end.on('close', () => {
        target.destroy()
        socket.destroy()
      })
    }
  }
}
