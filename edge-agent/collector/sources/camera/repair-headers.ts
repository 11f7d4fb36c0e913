// Some cameras send header lines that even Node.js's lenient parser rejects, but browsers and curl skip: a date without a
// name, a second status line, or Content-Length twice.
import type { Agent } from 'node:http'
import { Duplex, Readable } from 'node:stream'

/** Node.js's own limit. Longer headers are passed on, so that its parser rejects them. */
const MAX_HEADER_BYTES = 16_384
const FIELD = /^[-\w!#$%&'*+.^`|~]+:/

/** Makes the agent drop such lines. It must not keep connections alive: only their first response is repaired. */
export function repairHeaders(agent: Agent): Agent {
  const connect = agent.createConnection.bind(agent)
  agent.createConnection = (options) => {
    const socket = connect(options) as Duplex
    const readable = Readable.from(repairResponse(socket), { objectMode: false })
    const repaired = new Duplex({
      read: () => readable.resume(),
      write: (chunk: Buffer, _, done) => socket.write(chunk, done),
      destroy: (error, done) => {
        socket.destroy()
        readable.destroy()
        done(error)
      },
    })
    // The client ends its side after the response. A camera may ignore `Connection: close`, so do not wait for it.
    repaired.on('finish', () => repaired.destroy())
    readable.on('data', (chunk) => repaired.push(chunk) || readable.pause())
    readable.on('end', () => repaired.push(null))
    for (const stream of [socket, readable]) stream.on('error', (error) => repaired.destroy(error))
    return repaired
  }
  return agent
}

async function* repairResponse(socket: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let start: string | undefined = ''
  for await (const chunk of socket) {
    if (start === undefined) {
      yield chunk
      continue
    }
    start += chunk.toString('latin1')
    const end = start.search(/\r?\n\r?\n/)
    if (end < 0 && start.length <= MAX_HEADER_BYTES) continue
    yield Buffer.from(end < 0 ? start : dropInvalidLines(start.slice(0, end)) + start.slice(end), 'latin1')
    start = undefined
  }
}

function dropInvalidLines(head: string): string {
  const [status, ...lines] = head.split(/\r?\n/)
  return [status, ...new Set(lines.filter((line) => FIELD.test(line)))].join('\r\n')
}
