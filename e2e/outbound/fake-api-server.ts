// Fake API server with token reviews, token keys and an in-memory object store. Watches never emit events.
import { once } from 'node:events'
import { type IncomingMessage, type ServerResponse, createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import type { ReviewedIdentity, TokenReviewer } from '#federation/coordinator/server/identity.ts'
import type { TokenKeys } from '#federation/wire/generated/tributary.ts'
import { TOKEN_AUDIENCE } from '#federation/wire/protocol.ts'

interface Stored {
  readonly metadata: Record<string, unknown>
}

export interface FakeApiServer {
  readonly port: number
  /** Returns the object that is stored at an API path. */
  read(path: string): object | undefined
  close(): void
}

export async function startFakeApiServer(options: {
  readonly review: TokenReviewer
  readonly keys: TokenKeys
  /** Initial objects, keyed by API path. */
  readonly objects: Readonly<Record<string, object>>
}): Promise<FakeApiServer> {
  const { issuer, keySet } = options.keys
  const fixed: Record<string, unknown> = {
    '/.well-known/openid-configuration': { issuer },
    '/openid/v1/jwks': JSON.parse(keySet) as unknown,
  }
  const store = new Map(Object.entries(options.objects))
  const handleRequest = async (request: IncomingMessage): Promise<unknown> => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://stand-in')
    if (searchParams.has('watch')) return 'silence'
    if (request.method === 'GET') return fixed[pathname] ?? store.get(pathname) ?? listAt(pathname)
    const body = (await json(request)) as Stored & { spec?: { token?: string } }
    if (pathname.endsWith('/tokenreviews'))
      return { status: toReviewStatus(await options.review(body.spec?.token ?? '')) }
    const path = request.method === 'POST' ? `${pathname}/${String(body.metadata['name'])}` : pathname
    const stored = { ...body, metadata: { ...body.metadata, uid: path, resourceVersion: '1' } }
    store.set(path, stored)
    return stored
  }
  // After Node.js's default of 5 s, the server could close a connection just as the client reuses it.
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    handleRequest(request).then(
      (value) => reply(response, value),
      (error: unknown) => response.writeHead(500).end(String(error)),
    )
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    read: (path) => store.get(path),
    close: () => {
      server.close()
      server.closeAllConnections()
    },
  }
}

/** Returns an empty list if the path names a collection, and undefined if it names a single object. */
function listAt(path: string): unknown {
  const parts = path.replace(/^\/(api|apis\/[^/]+)\/[^/]+\//, '').split('/')
  return parts.length % 2 === 1 ? { metadata: { resourceVersion: '1' }, items: [] } : undefined
}

function reply(response: ServerResponse, value: unknown): void {
  response.writeHead(value === undefined ? 404 : 200, { 'content-type': 'application/json' })
  if (value === 'silence') response.flushHeaders()
  else response.end(JSON.stringify(value ?? { kind: 'Status', code: 404, reason: 'NotFound' }))
}

function toReviewStatus(identity: ReviewedIdentity | undefined): unknown {
  if (!identity) return { authenticated: false }
  const { username, podName, podUid, nodeName } = identity
  const claims = { 'pod-name': podName, 'pod-uid': podUid, 'node-name': nodeName }
  const extra = Object.entries(claims).flatMap(([name, value]) =>
    value === undefined ? [] : [[`authentication.kubernetes.io/${name}`, [value]]],
  )
  return {
    authenticated: true,
    audiences: [TOKEN_AUDIENCE],
    user: { username, extra: Object.fromEntries(extra) as object },
  }
}
