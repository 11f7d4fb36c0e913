// Connection admission control. A connection claims a slot with its first request. If no slot is free, the client gets
// a retry delay. Only a limited number of connections may be pending (handshaking or without a slot), because thousands
// of simultaneous TLS handshakes would all time out. Other connections queue before TLS. The newest is served first,
// since the oldest may have timed out. A full queue closes new connections.
import type { Socket } from 'node:net'

export interface ConnectionLimits {
  /** Number of slots. */
  readonly maxConnections: number
  /** Maximum number of pending connections. Default 500. */
  readonly maxPending?: number
  /** Called with the number of open connections whenever that number changes. */
  readonly onCount?: (open: number) => void
  readonly onRejected?: (reason: RejectionReason) => void
}

/** `full`: no slot was free. `crowded`: the queue was full. */
export type RejectionReason = 'full' | 'crowded'
/** The kind of caller that claims a slot. A claim of kind `always` succeeds even when all slots are taken. */
export type Claim = 'always' | 'request' | 'stream'

interface Connection {
  readonly socket: Socket
  /** Begins TLS. */
  readonly begin: () => void
  /** The timeout of a queued connection. The timer restarts when the connection becomes pending. */
  timer: NodeJS.Timeout | undefined
  isPending: boolean
}

export const DEFAULT_MAX_CONNECTIONS = 20_000
const MAX_PENDING = 500
/** How long a connection may stay queued, and then how long it may stay pending. Client timeouts are similar. */
const WAIT_MS = 20_000
/** The fraction of slots reserved for HTTP requests, so that connected pods can still upload their updates. */
const REQUEST_SHARE = 1 / 8

export class Connections {
  readonly #limits: ConnectionLimits
  /** By address and port of the client. */
  readonly #open = new Map<string, Connection>()
  readonly #queue: Connection[] = []
  #pending = 0

  constructor(limits: ConnectionLimits = { maxConnections: DEFAULT_MAX_CONNECTIONS }) {
    this.#limits = limits
  }

  /** @param begin called when the connection leaves the queue */
  add(socket: Socket, begin: () => void): void {
    const { maxConnections, maxPending = MAX_PENDING, onRejected } = this.#limits
    // The socket has no other error listener until TLS begins.
    socket.on('error', () => undefined)
    if (this.#open.size >= maxConnections + maxPending) {
      onRejected?.('crowded')
      socket.destroy()
      return
    }
    const client = toClientKey(socket)
    const timer = setTimeout(() => socket.destroy(), WAIT_MS)
    const connection: Connection = { socket, begin, timer, isPending: false }
    this.#open.set(client, connection)
    this.#queue.push(connection)
    this.#reportCount()
    socket.once('close', () => {
      const index = this.#queue.indexOf(connection)
      if (index >= 0) this.#queue.splice(index, 1)
      clearTimeout(connection.timer)
      this.#endPending(connection)
      // The client may have reused the port before this close event arrived.
      if (this.#open.get(client) === connection) this.#open.delete(client)
      this.#reportCount()
    })
    this.#beginNext()
  }

  /** Returns whether the client's connection already has a slot or gets one now. */
  claim(client: string, claim: Claim): boolean {
    const connection = this.#open.get(client)
    if (!connection?.isPending) return true
    const taken = this.#open.size - this.#queue.length - this.#pending
    if (claim !== 'always' && taken >= this.#getSlotLimit(claim)) {
      this.#limits.onRejected?.('full')
      return false
    }
    this.#endPending(connection)
    return true
  }

  destroyAll(): void {
    for (const { socket } of this.#open.values()) socket.destroy()
  }

  #endPending(connection: Connection): void {
    if (!connection.isPending) return
    clearTimeout(connection.timer)
    connection.isPending = false
    this.#pending -= 1
    this.#beginNext()
  }

  #beginNext(): void {
    while (this.#pending < (this.#limits.maxPending ?? MAX_PENDING)) {
      const connection = this.#queue.pop()
      if (!connection) return
      this.#pending += 1
      clearTimeout(connection.timer)
      connection.timer = setTimeout(() => connection.socket.destroy(), WAIT_MS)
      connection.isPending = true
      connection.begin()
    }
  }

  #getSlotLimit(claim: 'request' | 'stream'): number {
    const { maxConnections } = this.#limits
    return claim === 'request' ? maxConnections : Math.ceil(maxConnections * (1 - REQUEST_SHARE))
  }

  #reportCount(): void {
    this.#limits.onCount?.(this.#open.size)
  }
}

interface Remote {
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
}

export function toClientKey({ remoteAddress = '', remotePort = 0 }: Remote): string {
  return `${remoteAddress}:${remotePort}`
}
