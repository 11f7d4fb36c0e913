/*
 * A loopback TCP proxy that injects a random fault into each connection. The traffic is encrypted, so faults trigger at
 * byte offsets, drawn from a range that covers handshakes, headers, bodies and responses.
 */
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { listenOnLastingPort } from '#federation/wire/testing/lasting-port.ts'
import type { Dice } from './dice.ts'

export type LinkFault =
  | { readonly kind: 'none' }
  /** Resets both sides after the client has sent `afterBytes`. */
  | { readonly kind: 'reset'; readonly afterBytes: number }
  /** Drops the server's data after the client has sent `afterBytes`, and resets both sides `forMs` later. */
  | { readonly kind: 'mute'; readonly afterBytes: number; readonly forMs: number }
  /** Delays the client's data beyond `afterBytes` by `forMs`, and delivers it even if the client has disconnected. */
  | { readonly kind: 'hold'; readonly afterBytes: number; readonly forMs: number }
  /** Delays every chunk, so that connections overtake one another. */
  | { readonly kind: 'slow'; readonly byMs: number }

/** How long to keep the server side open after a hold, so that a disconnected client's data arrives. */
const LINGER_MS = 500

/** The client sends about 2,000 bytes for the TLS handshake and the request headers. */
const HEAD_BYTES = 2_500

/** Draws a random fault for each connection until the fault budget is used up. */
export class Weather {
  readonly #dice: Dice
  readonly #bodyBytes: number
  #left = 0

  /** @param bodyBytes size of an update */
  constructor(dice: Dice, bodyBytes: number) {
    this.#dice = dice
    this.#bodyBytes = bodyBytes
  }

  /** Resets the budget. @param faults number of faults to inject */
  begin(faults: number): void {
    this.#left = faults
  }

  draw(): LinkFault {
    const fault = this.#left > 0 ? this.#any() : ({ kind: 'none' } as const)
    if (fault.kind !== 'none') this.#left -= 1
    return fault
  }

  #any(): LinkFault {
    const dice = this.#dice
    const afterBytes = dice.integer(1, HEAD_BYTES + this.#bodyBytes)
    switch (dice.pick({ none: 50, reset: 15, mute: 15, hold: 10, slow: 10 })) {
      case 'none':
        return { kind: 'none' }
      case 'reset':
        return { kind: 'reset', afterBytes }
      case 'mute':
        return { kind: 'mute', afterBytes, forMs: dice.between(20, 120) }
      case 'hold':
        return { kind: 'hold', afterBytes, forMs: dice.between(200, 2_500) }
      case 'slow':
        return { kind: 'slow', byMs: dice.between(1, 30) }
    }
  }
}

export class TroubledLink {
  /** Number of connections by type of fault. */
  readonly counts: Record<LinkFault['kind'], number> = { none: 0, reset: 0, mute: 0, hold: 0, slow: 0 }
  readonly #server: Server
  readonly #open = new Set<Socket>()

  private constructor(server: Server) {
    this.#server = server
  }

  /**
   * @param target returns the server's current port
   * @param host address to listen on
   */
  static async open(target: () => number, draw: () => LinkFault, host = '127.0.0.1'): Promise<TroubledLink> {
    const server = createServer({ noDelay: true, allowHalfOpen: true })
    const link = new TroubledLink(server)
    server.on('connection', (near) => link.#connect(near, connect(target(), '127.0.0.1'), draw))
    await listenOnLastingPort(server, host)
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

  /** Draws a fault only once the server accepts, so that no budget is spent while it is down. */
  #connect(near: Socket, far: Socket, draw: () => LinkFault): void {
    const away = (): void => resetOne(near)
    near.on('error', () => near.destroy())
    far.once('error', away)
    far.once('connect', () => {
      far.off('error', away)
      this.#serve(near, far, draw())
    })
  }

  #serve(near: Socket, far: Socket, fault: LinkFault): void {
    this.counts[fault.kind] += 1
    far.setNoDelay(true)
    const reset = (): void => {
      resetOne(near)
      resetOne(far)
    }
    for (const [socket, other] of [
      [near, far],
      [far, near],
    ] as const) {
      this.#open.add(socket)
      socket.once('close', () => this.#open.delete(socket))
      // Held data must still reach the server after the client disconnects.
      const outlives = fault.kind === 'hold' && socket === near
      socket.on('error', () => (outlives ? near.destroy() : reset()))
      socket.once('close', (hadError) => {
        if (outlives) setTimeout(() => far.destroy(), fault.forMs + LINGER_MS)
        else if (!hadError) other.end()
      })
    }
    forward(near, far, { fault, reset })
  }
}

/** A socket that is already shutting down cannot be reset and would stay open forever, so destroy it instead. */
function resetOne(socket: Socket): void {
  if (socket.writableEnded) socket.destroy()
  else socket.resetAndDestroy()
}

interface Forwarding {
  readonly fault: LinkFault
  readonly reset: () => void
}

function forward(near: Socket, far: Socket, { fault, reset }: Forwarding): void {
  const threshold = 'afterBytes' in fault ? fault.afterBytes : Number.POSITIVE_INFINITY
  const delayMs = fault.kind === 'slow' ? fault.byMs : 0
  let passed = 0
  let muted = false
  const upstream = new Gate(far, delayMs)
  const downstream = new Gate(near, delayMs)
  const strike = (): void => {
    if (fault.kind === 'reset') reset()
    if (fault.kind === 'mute' && !muted) setTimeout(reset, fault.forMs)
    if (fault.kind === 'hold') upstream.holdFor(fault.forMs)
    muted = fault.kind === 'mute'
  }
  near.on('data', (piece: Buffer) => {
    const room = threshold - passed
    passed += piece.length
    if (piece.length < room || room <= 0) {
      upstream.pass(piece)
      return
    }
    upstream.pass(piece.subarray(0, room))
    strike()
    if (fault.kind !== 'reset') upstream.pass(piece.subarray(room))
  })
  near.on('end', () => upstream.end())
  far.on('data', (piece: Buffer) => {
    if (!muted) downstream.pass(piece)
  })
  far.on('end', () => downstream.end())
}

/** Forwards chunks in order, either with a fixed delay each or all at once after a hold. */
class Gate {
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

  pass(piece: Uint8Array): void {
    this.#later(() => this.#to.write(piece))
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
