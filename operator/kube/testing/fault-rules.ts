// Rules that inject faults into requests. A request gets the first matching rule that is not used up.

export type Fault =
  /** The connection is reset before the request reaches the server. */
  | { kind: 'reset' }
  /** The proxy responds with this status without contacting the server. */
  | { kind: 'status'; status: number; reason?: string; retryAfterSeconds?: number }
  /** The request is dropped; the connection stays open with no response. */
  | { kind: 'hang' }
  | { kind: 'delay'; ms: number }
  /** The server handles the request, then the connection is reset before the response. */
  | { kind: 'dropResponse' }
  /** The response is truncated after this many bytes. */
  | { kind: 'truncate'; bytes: number }
  /** A watch delivers `afterEvents` events. The `then` field specifies how the watch ends. */
  | { kind: 'stream'; afterEvents: number; then: StreamEnd }
  /** Every watch event is delivered twice. */
  | { kind: 'duplicateEvents' }
  /** Watch events of these types are dropped. */
  | { kind: 'suppressEvents'; types: string[] }
  /** A callback decides how to deliver each watch event. */
  | { kind: 'events'; fate: (event: WatchedEvent) => EventFate }
  /** The client crashes before the server sees the request. With `committed`, it crashes afterward instead. */
  | { kind: 'crash'; committed: boolean; crash: () => void }
  /** The proxy responds 200 with this body, simulating a stale read from a lagging server. */
  | { kind: 'answer'; body: Buffer }

export interface WatchedEvent {
  type: string
  object: { kind?: string; metadata?: { name?: string; namespace?: string; uid?: string } }
}

export type EventFate =
  | 'pass'
  | 'twice'
  /** Delays this event and those after it. */
  | { delayMs: number }
  /** Drops all events for this long, starting with the current one. Then ends the watch with 410 Expired. */
  | { lostForMs: number }

export type StreamEnd =
  /** A normal end of stream. */
  | 'end'
  /** The connection is closed in mid-stream. */
  | 'close'
  | 'reset'
  /** Half-open connection: no more data arrives. */
  | 'hang'
  /** An ERROR event, then a normal end of stream. */
  | { errorEvent: number }
  /** Sends these bytes, then nothing more. */
  | { raw: string }

export interface ProxiedRequest {
  method: string
  /** Path and query, as the client sent them. */
  path: string
  body: Buffer
}

export interface Match {
  method?: string
  /** Path and query. */
  path?: RegExp
  watch?: boolean
  request?: (request: ProxiedRequest) => boolean
}

export interface Rule {
  match: Match
  fault: Fault
  /** Number of matching requests to let through first. */
  skip?: number
  /** Maximum number of requests that the rule applies to. Unlimited by default. */
  times?: number
}

export interface ActiveRule {
  /** Number of requests that the rule was applied to. */
  readonly hits: number
  remove(): void
}

interface Entry {
  rule: Rule
  seen: number
  hits: number
}

export class Rules {
  readonly #entries = new Set<Entry>()

  add(rule: Rule): ActiveRule {
    const entry: Entry = { rule, seen: 0, hits: 0 }
    this.#entries.add(entry)
    return {
      get hits() {
        return entry.hits
      },
      remove: () => {
        this.#entries.delete(entry)
      },
    }
  }

  clear(): void {
    this.#entries.clear()
  }

  faultFor(request: ProxiedRequest): Fault | undefined {
    for (const entry of this.#entries) {
      const { match, fault, skip = 0, times = Infinity } = entry.rule
      if (!matches(match, request)) continue
      entry.seen += 1
      if (entry.seen <= skip || entry.hits >= times) continue
      entry.hits += 1
      return fault
    }
    return undefined
  }
}

export function isWatch(path: string): boolean {
  return /[?&]watch=(true|1)(&|$)/.test(path)
}

function matches(match: Match, request: ProxiedRequest): boolean {
  const { method, path } = request
  if (match.method !== undefined && match.method !== method) return false
  if (match.watch !== undefined && match.watch !== isWatch(path)) return false
  if (match.path?.test(path) === false) return false
  return match.request?.(request) ?? true
}
