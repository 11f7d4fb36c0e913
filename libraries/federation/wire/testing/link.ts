// A local TCP proxy that injects network faults. It can blackhole connections (as when a router drops its state), reset
// them once or every N bytes, and limit bandwidth. It counts bytes as it reads them from the sender.
import { once } from 'node:events'
import { type AddressInfo, type Server, type Socket, connect, createServer } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'

export type Direction = 'up' | 'down'

export interface LinkOptions {
  /** The local port to forward to. */
  readonly port: number
  /** Resets the connection every `bytes` bytes in the given direction. */
  readonly cutEvery?: { readonly direction: Direction; readonly bytes: number }
  /** Per connection and direction. Unlimited by default. */
  readonly bytesPerSecond?: number
}

/** Maximum number of bytes in flight. */
const CHUNK_BYTES = 16 * 1024

export class Link {
  readonly crossed: Record<Direction, number> = { up: 0, down: 0 }
  /** Number of resets caused by `cutEvery`. */
  cuts = 0
  readonly #options: LinkOptions
  readonly #server: Server
  readonly #pairs = new Set<readonly [Socket, Socket]>()
  readonly #silent = new WeakSet<Socket>()

  static async open(options: LinkOptions): Promise<Link> {
    const link = new Link(options)
    link.#server.listen(0, '127.0.0.1')
    await once(link.#server, 'listening')
    return link
  }

  private constructor(options: LinkOptions) {
    this.#options = options
    this.#server = createServer((lower) => this.#join(lower))
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /** Blackholes the current connections. New connections work normally. */
  silence(): void {
    for (const socket of this.#sockets()) this.#silent.add(socket)
  }

  cut(): void {
    for (const socket of this.#sockets()) socket.resetAndDestroy()
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#sockets()) socket.destroy()
  }

  #sockets(): Socket[] {
    return [...this.#pairs].flat()
  }

  #join(lower: Socket): void {
    const upper = connect(this.#options.port, '127.0.0.1')
    const pair = [lower, upper] as const
    this.#pairs.add(pair)
    for (const socket of pair) {
      socket.on('error', () => undefined)
      socket.on('close', () => {
        // Do not propagate a close across a blackholed connection.
        if (!this.#silent.has(socket)) for (const each of pair) each.destroy()
        if (pair.every(({ destroyed }) => destroyed)) this.#pairs.delete(pair)
      })
    }
    for (const carried of [this.#forward('up', lower, upper), this.#forward('down', upper, lower)]) {
      carried.catch(() => this.cut())
    }
  }

  async #forward(direction: Direction, from: Socket, to: Socket): Promise<void> {
    let wake = (): void => undefined
    for (const event of ['readable', 'end', 'close']) from.on(event, () => wake())
    while (!from.destroyed && !this.#silent.has(from)) {
      const chunk = takeFrom(from, this.#nextChunkSize(direction))
      if (chunk) await this.#pass(direction, chunk, [from, to])
      else if (from.readableEnded) return void to.end()
      else await new Promise<void>((resolve) => (wake = resolve))
    }
  }

  async #pass(direction: Direction, chunk: Buffer, [from, to]: readonly [Socket, Socket]): Promise<void> {
    const { bytesPerSecond } = this.#options
    this.crossed[direction] += chunk.byteLength
    await new Promise<void>((resolve) => to.write(chunk, () => resolve()))
    if (bytesPerSecond) await delay((1000 * chunk.byteLength) / bytesPerSecond)
    if (this.#nextChunkSize(direction) > 0) return
    this.cuts += 1
    for (const socket of [from, to]) socket.resetAndDestroy()
  }

  /** The number of bytes to forward next. A chunk never extends beyond the next scheduled reset. */
  #nextChunkSize(direction: Direction): number {
    const { cutEvery } = this.#options
    if (cutEvery?.direction !== direction) return CHUNK_BYTES
    return Math.min(CHUNK_BYTES, cutEvery.bytes * (this.cuts + 1) - this.crossed[direction])
  }
}

function takeFrom(socket: Socket, maxBytes: number): Buffer | undefined {
  const available = Math.min(maxBytes, socket.readableLength)
  return available > 0 ? ((socket.read(available) as Buffer | null) ?? undefined) : undefined
}
