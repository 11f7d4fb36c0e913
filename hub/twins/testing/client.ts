// A client of the twins API on loopback, and a parser of server-sent events as the HTML standard defines them.
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { request, type RequestOptions } from 'node:https'
import { text } from 'node:stream/consumers'

export interface Endpoint {
  readonly port: number
  readonly ca: string
  /** The name to verify. Default: the address. */
  readonly servername?: string
}

export interface ServerEvent {
  readonly event: string
  readonly data: Record<string, unknown>
}

type Options = Pick<RequestOptions, 'method' | 'agent'> & { token?: string; lastEventId?: string }

export function send(endpoint: Endpoint, path: string, options: Options = {}): Promise<IncomingMessage> {
  const { token = 'reader', lastEventId, ...rest } = options
  const headers = {
    ...(token && { authorization: `Bearer ${token}` }),
    ...(lastEventId && { 'last-event-id': lastEventId }),
  }
  const { port, ca, servername } = endpoint
  return new Promise((resolve, reject) => {
    const target = { host: '127.0.0.1', port, path, ca, ...(servername && { servername }) }
    request({ ...target, agent: false, headers, ...rest }, resolve)
      .on('error', reject)
      .end()
  })
}

export async function fetchJson(
  ...call: Parameters<typeof send>
): Promise<{ status: number | undefined; headers: IncomingHttpHeaders; body: Record<string, unknown> }> {
  const response = await send(...call)
  const body = JSON.parse(await text(response)) as Record<string, unknown>
  return { status: response.statusCode, headers: response.headers, body }
}

export class EventParser {
  lastEventId = ''
  comments = 0
  #rest = ''
  #fields = { event: 'message', data: '', id: '' }

  push(chunk: string): ServerEvent[] {
    const lines = (this.#rest + chunk).split(/\r\n|\r|\n/)
    this.#rest = lines.pop() ?? ''
    return lines.flatMap((line) => (line === '' ? this.#dispatch() : this.#readField(line)))
  }

  #readField(line: string): [] {
    const [, name, value = ''] = /^([^:]*):? ?(.*)$/s.exec(line) ?? []
    if (name === '') this.comments += 1
    else if (name === 'data') this.#fields.data += `${value}\n`
    else if (name === 'event' || name === 'id') this.#fields[name] = value
    return []
  }

  #dispatch(): ServerEvent[] {
    const { event, data, id } = this.#fields
    this.lastEventId = id
    this.#fields = { event: 'message', data: '', id }
    return data === '' ? [] : [{ event, data: JSON.parse(data) as ServerEvent['data'] }]
  }
}

export interface EventStream {
  readonly response: IncomingMessage
  readonly parser: EventParser
  /** Reads up to and including the next event of this name. Nothing is read between calls. */
  readUntil(name: string): Promise<ServerEvent[]>
}

export async function openStream(...call: Parameters<typeof send>): Promise<EventStream> {
  const response = await send(...call)
  if (response.statusCode !== 200)
    throw new Error(`status ${String(response.statusCode)}: ${await text(response)}`)
  const chunks = response.setEncoding('utf8')[Symbol.asyncIterator]()
  const parser = new EventParser()
  const events: ServerEvent[] = []
  const readUntil = async (name: string): Promise<ServerEvent[]> => {
    for (let index = 0; ; index += 1) {
      while (index === events.length) {
        const next = await chunks.next()
        if (next.done) throw new Error(`the stream ended before an event ${name}`)
        events.push(...parser.push(next.value as string))
      }
      if (events[index]?.event === name) return events.splice(0, index + 1)
    }
  }
  return { response, parser, readUntil }
}
