// How many connections a server takes. One has a place from its first call or request on, and keeps it. When all places
// are taken, others are told when to come back. Some connections at a time are on their way to a place. Others stand in
// line before TLS, where they cost next to nothing: if thousands began at once, all would run out of time. The last in line
// is next, as the first may have given up by then. When line and places are full, connections are refused.
import type { Socket } from 'node:net'

export interface ConnectionLimits {
  /** Places. */
  readonly most: number
  /** How many may be on their way to a place; 500 unless given. */
  readonly waiting?: number
  /** Called with the number of open connections when it changes. */
  readonly onCount?: (open: number) => void
  readonly onRefused?: (reason: Refusal) => void
}

/** `full`: no place was free. `crowded`: too many stood in line for one. */
export type Refusal = 'full' | 'crowded'
/** Who asks for a place. The first gets one whatever is taken. */
export type Claim = 'always' | 'request' | 'stream'

interface Connection {
  readonly socket: Socket
  /** Begins TLS. */
  readonly begin: () => void
  /** Runs while it stands in line, and anew until it has a place. */
  timer: NodeJS.Timeout | undefined
  isWaiting: boolean
}

/** Without a limit of its own. */
export const DEFAULT_PLACES = 20_000
const MOST_WAITING = 500
/** A connection that stands in line for so long ends, and one on which nothing is asked then. Clients give up at about that time. */
const WAIT_MS = 20_000
/** Streams leave one place in eight to requests: who is asked for an update must be able to send it. */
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

  /** @param begin is called when it is the connection's turn */
  add(socket: Socket, begin: () => void): void {
    const { most, waiting = MOST_WAITING, onRefused } = this.#limits
    // Until TLS begins nobody else hears of it.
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
      // A client may have the same port again before this one's end is heard.
      if (this.#open.get(client) === connection) this.#open.delete(client)
      this.#tell()
    })
    this.#beginNext()
  }

  /** Returns whether this client's connection has a place, or gets one now. */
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

/** What names a client: an address and a port. */
interface Remote {
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
}

export function clientOf({ remoteAddress = '', remotePort = 0 }: Remote): string {
  return `${remoteAddress}:${remotePort}`
}
