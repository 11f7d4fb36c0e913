/*
 * A loopback TCP proxy that injects a random fault per connection. Traffic is encrypted, so faults trigger at random
 * byte offsets. An offset can fall in a handshake, header, body or response.
 */
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import type { Rng } from './rng.ts'

export type LinkFault =
  | { readonly kind: 'none' }
  /** Resets both sides after the client has sent `afterBytes`. */
  | { readonly kind: 'reset'; readonly afterBytes: number }
  /** Drops the server's data after the client has sent `afterBytes`, and resets both sides `forMs` later. */
  | { readonly kind: 'mute'; readonly afterBytes: number; readonly forMs: number }
  /** After `afterBytes`, delays the client's data by `forMs`. The data arrives even if the client disconnects. */
  | { readonly kind: 'hold'; readonly afterBytes: number; readonly forMs: number }
  /** Delays every chunk, so that connections overtake one another. */
  | { readonly kind: 'slow'; readonly byMs: number }

/** How long the server's socket stays open after a `hold` fault, so that the delayed data can still arrive. */
const LINGER_MS = 500

/** The client sends about 2,000 bytes for the TLS handshake and the request headers. */
const HEAD_BYTES = 2_500

/** Draws a random fault for each connection until the fault budget is used up. */
export class NetworkFaults {
  readonly #rng: Rng
  readonly #bodyBytes: number
  #budget = 0

  /** @param bodyBytes size of an update */
  constructor(rng: Rng, bodyBytes: number) {
    this.#rng = rng
    this.#bodyBytes = bodyBytes
  }

  /** Resets the budget to this number of faults. */
  begin(faults: number): void {
    this.#budget = faults
  }

  draw(): LinkFault {
    const fault = this.#budget > 0 ? this.#randomFault() : ({ kind: 'none' } as const)
    if (fault.kind !== 'none') this.#budget -= 1
    return fault
  }

  #randomFault(): LinkFault {
    const rng = this.#rng
    const afterBytes = rng.integer(1, HEAD_BYTES + this.#bodyBytes)
    switch (rng.pick({ none: 50, reset: 15, mute: 15, hold: 10, slow: 10 })) {
      case 'none':
        return { kind: 'none' }
      case 'reset':
        return { kind: 'reset', afterBytes }
      case 'mute':
        return { kind: 'mute', afterBytes, forMs: rng.between(20, 120) }
      case 'hold':
        return { kind: 'hold', afterBytes, forMs: rng.between(200, 2_500) }
      case 'slow':
        return { kind: 'slow', byMs: rng.between(1, 30) }
    }
  }
}

export class FaultyLink {
  /** Number of connections by type of fault. */
  readonly counts: Record<LinkFault['kind'], number> = { none: 0, reset: 0, mute: 0, hold: 0, slow: 0 }
  readonly #server: Server
  readonly #open = new Set<Socket>()

  private constructor(server: Server) {
    this.#server = server
  }

  /** @param target returns the server's current port */
  static async open(target: () => number, draw: () => LinkFault, host = '127.0.0.1'): Promise<FaultyLink> {
    const server = createServer({ noDelay: true, allowHalfOpen: true })
    const link = new FaultyLink(server)
    server.on('connection', (client) => link.#connect(client, connect(target(), '127.0.0.1'), draw))
    // A controller uses its link's port on 127.0.0.1, so no other server may get that port while the controller is down.
    await once(server.listen(await findStablePort(), host), 'listening')
    return link
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  async close(): Promise<void> {
    const closed = once(this.#server, 'close')
    this.#server.close()
    for (const socket of this.#open) socket.destroy()
    await closed
  }

  /** Draws a fault only after the server accepts the connection. A server outage therefore uses no budget. */
  #connect(client: Socket, upstreamSocket: Socket, draw: () => LinkFault): void {
    const resetClient = (): void => resetSocket(client)
    client.on('error', () => client.destroy())
    upstreamSocket.once('error', resetClient)
    upstreamSocket.once('connect', () => {
      upstreamSocket.off('error', resetClient)
      this.#serve(client, upstreamSocket, draw())
    })
  }

  #serve(client: Socket, upstreamSocket: Socket, fault: LinkFault): void {
    this.counts[fault.kind] += 1
    upstreamSocket.setNoDelay(true)
    const reset = (): void => {
      resetSocket(client)
      resetSocket(upstreamSocket)
    }
    for (const [socket, other] of [
      [client, upstreamSocket],
      [upstreamSocket, client],
    ] as const) {
      this.#open.add(socket)
      socket.once('close', () => this.#open.delete(socket))
      // Data delayed by a `hold` fault must still reach the server after the client disconnects.
      const outlives = fault.kind === 'hold' && socket === client
      socket.on('error', () => (outlives ? client.destroy() : reset()))
      socket.once('close', (hadError) => {
        if (outlives) setTimeout(() => upstreamSocket.destroy(), fault.forMs + LINGER_MS)
        else if (!hadError) other.end()
      })
    }
    forward(client, upstreamSocket, { fault, reset })
  }
}

/** A socket that is already shutting down cannot be reset and would stay open forever, so destroy it instead. */
function resetSocket(socket: Socket): void {
  if (socket.writableEnded) socket.destroy()
  else socket.resetAndDestroy()
}

interface Forwarding {
  readonly fault: LinkFault
  readonly reset: () => void
}

function forward(client: Socket, upstreamSocket: Socket, { fault, reset }: Forwarding): void {
  const threshold = 'afterBytes' in fault ? fault.afterBytes : Number.POSITIVE_INFINITY
  const delayMs = fault.kind === 'slow' ? fault.byMs : 0
  let passed = 0
  let muted = false
  const upstream = new DelayedWriter(upstreamSocket, delayMs)
  const downstream = new DelayedWriter(client, delayMs)
  const injectFault = (): void => {
    if (fault.kind === 'reset') reset()
    if (fault.kind === 'mute' && !muted) setTimeout(reset, fault.forMs)
    if (fault.kind === 'hold') upstream.holdFor(fault.forMs)
    muted = fault.kind === 'mute'
  }
  client.on('data', (chunk: Buffer) => {
    const bytesLeft = threshold - passed
    passed += chunk.length
    if (chunk.length < bytesLeft || bytesLeft <= 0) {
      upstream.pass(chunk)
      return
    }
    upstream.pass(chunk.subarray(0, bytesLeft))
    injectFault()
    if (fault.kind !== 'reset') upstream.pass(chunk.subarray(bytesLeft))
  })
  client.on('end', () => upstream.end())
  upstreamSocket.on('data', (chunk: Buffer) => {
    if (!muted) downstream.pass(chunk)
  })
  upstreamSocket.on('end', () => downstream.end())
}

/** Forwards chunks in order. Either delays each chunk by a fixed time, or buffers all until `holdFor` expires. */
class DelayedWriter {
  readonly #to: Socket
  readonly #delayMs: number
  #held: Promise<unknown> | undefined

  constructor(to: Socket, delayMs: number) {
    this.#to = to
    this.#delayMs = delayMs
  }

  holdFor(milliseconds: number): void {
    this.#held ??= new Promise((resolve) => setTimeout(resolve, milliseconds))
  }

  pass(chunk: Uint8Array): void {
    this.#later(() => this.#to.write(chunk))
  }

  end(): void {
    this.#later(() => this.#to.end())
  }

  #later(work: () => void): void {
    const whenOpen = (): void => {
      if (!this.#to.destroyed) work()
    }
    // Order is preserved: promise callbacks and timers with equal delays both run in registration order.
    if (this.#held) this.#held.then(whenOpen, whenOpen)
    else if (this.#delayMs > 0) setTimeout(whenOpen, this.#delayMs)
    else whenOpen()
  }
}
