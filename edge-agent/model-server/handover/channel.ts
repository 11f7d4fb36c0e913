// A connection between two agents that can carry a listening socket (SCM_RIGHTS). Both then hold the same socket with
// one accept queue. SO_REUSEPORT would give each its own queue, which Linux resets on close unless the host has set
// net.ipv4.tcp_migrate_req, and it would let any process of the same user join the port.
// Node.js has a public API for this only between parent and child, so this file uses the bindings behind that API.
import { once } from 'node:events'
import { type Server, Socket, type SocketConstructorOpts } from 'node:net'

interface Pipe {
  /** The socket that came with the last message. */
  readonly pendingHandle?: object
  open: (fd: number) => number
  writeUtf8String: (request: object, text: string, handle: object) => number
}

interface Bindings {
  pipe_wrap: { Pipe: new (type: number) => Pipe; constants: { IPC: number } }
  stream_wrap: { WriteWrap: new () => object }
}

function getBinding<Name extends keyof Bindings>(name: Name): Bindings[Name] {
  return (process as unknown as { binding: (name: Name) => Bindings[Name] }).binding(name)
}

function getHandle(owner: Socket | Server): { fd: number } {
  return Reflect.get(owner, '_handle') as { fd: number }
}

/** The two sides take turns to send one short message, which the kernel delivers in one piece. */
export class Channel {
  readonly #pipe: Pipe
  readonly #socket: Socket
  /** Resolves when either side has closed the connection or exited. */
  readonly closed: Promise<undefined>

  static async connect(path: string): Promise<Channel> {
    const channel = new Channel()
    await once(channel.#socket.connect(path), 'connect')
    return channel
  }

  /** @param accepted from a server with `pauseOnConnect`. Never close it: the channel now owns its descriptor. */
  static accept(accepted: Socket): Channel {
    return new Channel(getHandle(accepted.unref()).fd)
  }

  private constructor(fd?: number) {
    const { Pipe, constants } = getBinding('pipe_wrap')
    this.#pipe = new Pipe(constants.IPC)
    if (fd !== undefined) checkStatus(this.#pipe.open(fd))
    this.#socket = new Socket({ handle: this.#pipe, manualStart: true } as unknown as SocketConstructorOpts)
    // An error also closes the socket.
    this.#socket.on('error', () => undefined)
    this.closed = new Promise((resolve) => this.#socket.once('close', () => resolve(undefined)))
  }

  /** Sends the message, and returns the answer. */
  async ask(text: string, listener?: Server): Promise<string | undefined> {
    this.send(text, listener)
    return await this.receive()
  }

  send(text: string, listener?: Server): void {
    if (this.#socket.destroyed) return
    if (listener) {
      const request = Object.assign(new (getBinding('stream_wrap').WriteWrap)(), {
        oncomplete: () => undefined,
      })
      checkStatus(this.#pipe.writeUtf8String(request, text, getHandle(listener)))
    } else this.#socket.write(text)
  }

  /** Returns undefined if the connection is closed. */
  async receive(): Promise<string | undefined> {
    const message = new Promise<string>((resolve) =>
      this.#socket.once('data', (data) => resolve(String(data))),
    )
    return await Promise.race([message, this.closed])
  }

  /** The listening socket that the other side has sent, for `server.listen`. */
  get listener(): object | undefined {
    return this.#pipe.pendingHandle
  }

  /** Closes the connection after this time without a message. 0 disables the timeout. */
  setTimeout(timeoutMs: number): void {
    this.#socket.setTimeout(timeoutMs, timeoutMs === 0 ? undefined : () => this.close())
  }

  close(): void {
    this.#socket.destroy()
  }
}

function checkStatus(status: number): void {
  if (status !== 0) throw new Error(`cannot use the handover connection: error ${status}`)
}
