// In-memory fakes of an OCI registry and an S3 server, limited to the calls that the hub makes. Modeled on Distribution
// 2.8 (no referrers API), go-containerregistry 0.22 (referrers API), versitygw and rclone 1.73.
import { PassThrough } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { computeDigest } from '#util/digest.ts'
import type { HttpResponse, HttpRequest, Send } from '#federation/storage/http/client.ts'

/** The method and path of a request, without the query. */
type RequestLine = string

export interface FakeServer {
  readonly send: Send
  readonly requests: RequestLine[]
  /** Stored objects, by path. */
  readonly objects: Map<string, Buffer>
}

type Handler = (url: URL, request: HttpRequest, body: Buffer) => Partial<HttpResponse> | number

function createFakeServer(handle: Handler, objects: Map<string, Buffer>): FakeServer {
  const requests: RequestLine[] = []
  const send: Send = async (address, request) => {
    const url = new URL(address)
    requests.push(`${request.method} ${url.pathname}`)
    const outgoing = new PassThrough()
    const received = buffer(outgoing)
    await request.body?.(outgoing)
    outgoing.end()
    const answer = handle(url, request, await received)
    const given = typeof answer === 'number' ? { status: answer } : answer
    return { status: 200, headers: {}, body: Buffer.alloc(0), ...given }
  }
  return { send, requests, objects }
}

export interface RegistryOptions {
  readonly hasReferrers?: boolean
  /** Unauthenticated requests get `challenge` in WWW-Authenticate. `authorization` is the accepted header value. */
  readonly challenge?: string
  readonly authorization?: string
  /** The origin of upload URLs. */
  readonly uploads?: string
}

export function fakeRegistry(options: RegistryOptions = {}): FakeServer {
  const { hasReferrers = false, challenge, authorization, uploads = '' } = options
  const objects = new Map<string, Buffer>()
  const handle: Handler = (url, { method, headers }, body) => {
    const { pathname } = url
    if (pathname === '/token') {
      const claims = `${headers?.['authorization'] ?? 'nobody'} ${url.searchParams.get('scope') ?? ''}`
      return { body: Buffer.from(JSON.stringify({ token: Buffer.from(claims).toString('base64') })) }
    }
    if (challenge !== undefined && headers?.['authorization'] !== authorization)
      return { status: 401, headers: { 'www-authenticate': challenge } }
    if (method === 'POST') return { status: 202, headers: { location: `${uploads}${pathname}one?_state=x` } }
    if (method === 'PUT') return storeObject(objects, url, body)
    if (!pathname.includes('/referrers/')) return found(objects.get(pathname))
    return hasReferrers ? { body: listReferrers(objects, pathname) } : 404
  }
  return createFakeServer(handle, objects)
}

function storeObject(objects: FakeServer['objects'], { pathname, searchParams }: URL, body: Buffer): number {
  const digest = computeDigest(body)
  if (pathname.endsWith('/uploads/one')) {
    if (searchParams.get('digest') !== digest) return 400
    objects.set(pathname.replace('uploads/one', digest), body)
  } else for (const name of [pathname, pathname.replace(/[^/]+$/, digest)]) objects.set(name, body)
  return 201
}

function listReferrers(objects: FakeServer['objects'], pathname: string): Buffer {
  const subject = pathname.replace(/.*\//, '')
  const manifests = [...objects].flatMap(([path, bytes]) => {
    if (!path.includes('/manifests/sha256:')) return []
    const manifest = JSON.parse(bytes.toString()) as { subject?: { digest: string } }
    return manifest.subject?.digest === subject ? [{ digest: computeDigest(bytes) }] : []
  })
  return Buffer.from(JSON.stringify({ schemaVersion: 2, manifests }))
}

const found = (body: Buffer | undefined): Partial<HttpResponse> | number => (body ? { body } : 404)

export function fakeBucket(): FakeServer {
  const objects = new Map<string, Buffer>()
  const digests = new Map<string, string>()
  const handle: Handler = ({ pathname }, { method, headers = {} }, body) => {
    if (!headers['authorization']?.startsWith('AWS4-HMAC-SHA256 Credential=key/20231114/eu-1/s3/'))
      return { status: 403, body: Buffer.from('<Error><Code>AccessDenied</Code></Error>') }
    if (method === 'HEAD') {
      const digest = digests.get(pathname)
      return objects.has(pathname) ? { headers: digest ? { 'x-amz-meta-sha256': digest } : {} } : 404
    }
    if (`sha256:${headers['x-amz-content-sha256'] ?? ''}` !== computeDigest(body)) return 400
    objects.set(pathname, body)
    digests.set(pathname, headers['x-amz-meta-sha256'] ?? '')
    return 200
  }
  return createFakeServer(handle, objects)
}
