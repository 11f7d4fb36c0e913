// Serves the page, and the city's state as server-sent events. It has no login, so it answers only on loopback.
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { stripTypeScriptTypes } from 'node:module'
import { extname, join } from 'node:path'
import type { City } from './city.ts'
import type { Trip } from './routes.ts'

/** Each page gets the whole view when it differs from the last one, so a slow page skips views and nothing queues. */
const REFRESH_MS = 200
/** Lets a page notice a connection that broke without closing. */
const REPEAT_MS = 5000
const MAX_CONNECTIONS = 200
/** Any other name may belong to a foreign site that resolves to this machine. */
const LOOPBACK_HOST = /^(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/

const TYPES = new Map([
  ['.html', 'text/html; charset=utf-8'],
  ['.css', 'text/css'],
  ['.ts', 'text/javascript'],
])
const HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy': "default-src 'self'; img-src data:; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
}

type Files = Map<string, { type: string; body: string }>

export async function startServer(city: City, port: number): Promise<Server> {
  const files = readPage()
  files.set('/map.json', { type: 'application/json', body: JSON.stringify(city.map) })
  const server = createServer((request, response) => handle(city, files, request, response))
  server.maxConnections = MAX_CONNECTIONS
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return server
}

function handle(
  city: City,
  files: Files,
  request: IncomingMessage,
  response: ServerResponse,
): ServerResponse {
  const send = (status: number, body: string, type = 'text/plain; charset=utf-8'): ServerResponse =>
    response.writeHead(status, { ...HEADERS, 'content-type': type }).end(body)
  const [path = '', query] = (request.url ?? '').split('?')
  const file = files.get(path === '/' ? '/index.html' : path)
  if (!LOOPBACK_HOST.test(request.headers.host ?? '')) return send(403, 'open this page as localhost')
  if (request.method !== 'GET') return send(405, 'only GET is supported')
  if (file) return send(200, file.body, file.type)
  if (path !== '/events') return send(404, 'no such page')
  const parameters = new URLSearchParams(query)
  const trip = { from: parameters.get('from') ?? '', to: parameters.get('to') ?? '' }
  const junctions = city.map.junctions.map(({ name }) => name)
  const [name, value] = Object.entries(trip).find(([, junction]) => !junctions.includes(junction)) ?? []
  if (name) return send(400, `${name}: ${JSON.stringify(value)} is not one of ${junctions.join(', ')}`)
  streamViews(city, trip, response)
  return response
}

function streamViews(city: City, trip: Trip, response: ServerResponse): void {
  response.writeHead(200, { ...HEADERS, 'content-type': 'text/event-stream' })
  let last = { view: '', sentMs: 0 }
  const refresh = (): void => {
    if (response.writableNeedDrain) return
    const nowMs = Date.now()
    const view = JSON.stringify(city.getView(trip, nowMs))
    if (view === last.view && nowMs - last.sentMs < REPEAT_MS) return
    last = { view, sentMs: nowMs }
    response.write(`data: ${view}\n\n`)
  }
  const timer = setInterval(refresh, REFRESH_MS)
  response.on('close', () => clearInterval(timer))
  refresh()
}

/** The page needs no build step: Node.js removes the types from its scripts. */
function readPage(): Files {
  const folder = join(import.meta.dirname, 'web')
  const files: Files = new Map()
  for (const name of readdirSync(folder)) {
    const type = TYPES.get(extname(name))
    if (type === undefined) continue
    const text = readFileSync(join(folder, name), 'utf8')
    files.set(`/${name}`, { type, body: name.endsWith('.ts') ? stripTypeScriptTypes(text) : text })
  }
  return files
}
