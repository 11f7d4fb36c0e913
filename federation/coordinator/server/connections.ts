// Connection admission control. A connection takes a slot with its first call or request and keeps it. When no slot is
// free, clients are told when to retry. Only a limited number may be pending (in the TLS handshake or without a slot),
// because thousands of simultaneous handshakes would all time out. The rest queue cheaply before TLS and are served
// newest first, since the oldest may have timed out. When slots and queue are full, connections are closed.
import type { Socket } from 'node:net'

export interface ConnectionLimits {
  /** Number of slots. */
  readonly most: number
  /** Maximum number of pending connections. Default 500. */
  readonly waiting?: number
  /** Called with the number of open connections when it changes. */
  readonly onCount?: (open: number) => void
  readonly onRefused?: (reason: Refusal) => void
}

/** `full`: no slot was free. `crowded`: the queue was full. */
export type Refusal = 'full' | 'crowded'
/** The kind of caller that claims a slot. `always` succeeds even when all slots are taken. */
export type Claim = 'always' | 'request' | 'stream'

interface Connection {
  readonly socket: Socket
  /** Begins TLS. */
  readonly begin: () => void
  /** Timeout while queued; restarted while pending. */
  timer: NodeJS.Timeout | undefined
  isWaiting: boolean
}

/** Default number of slots. */
export const DEFAULT_PLACES = 20_000
const MOST_WAITING = 500
/** Timeout for a queued connection, and again for a pending one. Clients time out after about as long. */
const WAIT_MS = 20_000
/** Share of slots that streams cannot take, so that connected pods can still upload their updates. */
const FOR_REQUESTS = 1 / 8

export class Connections {
  readonly #limits: ConnectionLimits
  /** By address and port of the client. */
  readonly #open = new Map<string, Connection>()
  readonly #line: Connection[] = []
  #waiting = 0

  constructor(limits: ConnectionLimits = { most: DEFAULT_PLACES }) {
    this.#limits = limits
  }

  /** @param begin called when the connection leaves the queue */
  add(socket: Socket, begin: () => void): void {
    const { most, waiting = MOST_WAITING, onRefused } = this.#limits
    // The socket has no other error listener until TLS begins.
    socket.on('error', () => undefined)
    if (this.#open.size >= most + waiting) {
      onRefused?.('crowded')
      socket.destroy()
      return
    }
    const client = clientOf(socket)
    const timer = setTimeout(() => socket.destroy(), WAIT_MS)
    const connection: Connection = { socket, begin, timer, isWaiting: false }
    this.#open.set(client, connection)
    this.#line.push(connection)
    this.#tell()
    socket.once('close', () => {
      const place = this.#line.indexOf(connection)
      if (place >= 0) this.#line.splice(place, 1)
      clearTimeout(connection.timer)
      this.#endWaiting(connection)
      // The client may have reused the port before this close event arrived.
      if (this.#open.get(client) === connection) this.#open.delete(client)
      this.#tell()
    })
    this.#beginNext()
  }

  /** Returns whether the client's connection already has a slot or gets one now. */
  claim(client: string, claim: Claim): boolean {
    const connection = this.#open.get(client)
    if (!connection?.isWaiting) return true
    const taken = this.#open.size - this.#line.length - this.#waiting
    if (claim !== 'always' && taken >= this.#placesFor(claim)) {
      this.#limits.onRefused?.('full')
      return false
    }
    this.#endWaiting(connection)
    return true
  }

  destroyAll(): void {
    for (const { socket } of this.#open.values()) socket.destroy()
  }

  #endWaiting(connection: Connection): void {
    if (!connection.isWaiting) return
    clearTimeout(connection.timer)
    connection.isWaiting = false
    this.#waiting -= 1
    this.#beginNext()
  }

  #beginNext(): void {
    while (this.#waiting < (this.#limits.waiting ?? MOST_WAITING)) {
      const connection = this.#line.pop()
      if (!connection) return
      this.#waiting += 1
      clearTimeout(connection.timer)
      connection.timer = setTimeout(() => connection.socket.destroy(), WAIT_MS)
      connection.isWaiting = true
      connection.begin()
    }
  }

  #placesFor(claim: 'request' | 'stream'): number {
    const { most } = this.#limits
    return claim === 'request' ? most : Math.ceil(most * (1 - FOR_REQUESTS))
  }

  #tell(): void {
    this.#limits.onCount?.(this.#open.size)
  }
}

interface Remote {
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
}

export function clientOf({ remoteAddress = '', remotePort = 0 }: Remote): string {
  return `${remoteAddress}:${remotePort}`
}
