// A client for one repository, following the OCI Distribution Specification 1.1. It answers authentication challenges
// with the registry's credentials, never follows redirects, and contacts only configured servers.
import { z } from 'zod'
import type { HttpResponse, HttpRequest, Send } from '#federation/storage/http/client.ts'
import { type Content, ExportError } from './exported-version.ts'
import type { Registry } from './credentials.ts'

export const IMAGE_MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
export const IMAGE_INDEX = 'application/vnd.oci.image.index.v1+json'

type Request = Omit<HttpRequest, 'signal'>

const Token = z.object({ token: z.string().optional(), access_token: z.string().optional() })
const Errors = z.object({ errors: z.array(z.object({ code: z.string().regex(/^[A-Z_]{1,64}$/) })).min(1) })

export class OciRepository {
  readonly #registry: Registry
  readonly #name: string
  readonly #send: Send
  readonly #signal: AbortSignal
  #authorization: string | undefined

  constructor(registry: Registry, name: string, sending: { send: Send; signal: AbortSignal }) {
    this.#registry = registry
    this.#name = name
    this.#send = sending.send
    this.#signal = sending.signal
  }

  /** Uploads a blob unless the repository already has it. */
  async push(content: Content): Promise<void> {
    const existing = await this.#requestWithAuth(`blobs/${content.digest}`, { method: 'HEAD' })
    // Some registries redirect to their storage backend if the blob exists.
    if (existing.status === 200 || (existing.status >= 300 && existing.status < 400)) return
    if (existing.status !== 404) throw this.#toError('HEAD', existing)
    const started = await this.#requestWithAuth('blobs/uploads/', {
      method: 'POST',
      headers: { 'content-length': '0' },
    })
    const { location } = started.headers
    if (started.status !== 202 || location === undefined) throw this.#toError('POST', started)
    const upload = new URL(location, this.#toUrl('blobs/uploads/'))
    upload.searchParams.set('digest', content.digest)
    const headers = { 'content-type': 'application/octet-stream', 'content-length': String(content.size) }
    const sent = await this.#requestWithAuth(upload.href, { method: 'PUT', headers, body: content.write })
    if (sent.status !== 201) throw this.#toError('PUT', sent)
  }

  /** `reference` is a tag or a digest. Returns undefined if the manifest does not exist. */
  async getManifest(reference: string): Promise<Buffer | undefined> {
    const headers = { accept: `${IMAGE_MANIFEST}, ${IMAGE_INDEX}` }
    const response = await this.#requestWithAuth(`manifests/${reference}`, { method: 'GET', headers })
    if (response.status === 404) return undefined
    if (response.status !== 200) throw this.#toError('GET', response)
    return response.body
  }

  async putManifest(reference: string, content: Content, mediaType: string): Promise<void> {
    const headers = { 'content-type': mediaType, 'content-length': String(content.size) }
    const response = await this.#requestWithAuth(`manifests/${reference}`, {
      method: 'PUT',
      headers,
      body: content.write,
    })
    if (response.status !== 201) throw this.#toError('PUT', response)
  }

  /** Returns the referrers index of a manifest, or undefined if the registry has no referrers API. */
  async getReferrers(digest: string): Promise<Buffer | undefined> {
    const response = await this.#requestWithAuth(`referrers/${digest}`, {
      method: 'GET',
      headers: { accept: IMAGE_INDEX },
    })
    return response.status === 200 ? response.body : undefined
  }

  #toUrl(path: string): string {
    return `${this.#registry.origin}/v2/${this.#name}/${path}`
  }

  /** `path` is relative to the repository, or an absolute URL returned by the registry. */
  async #requestWithAuth(path: string, request: Request): Promise<HttpResponse> {
    const url = path.includes('://') ? path : this.#toUrl(path)
    // Never send the registry's credentials to another origin, such as its storage backend.
    const isCrossOrigin = new URL(url).origin !== this.#registry.origin
    const response = await this.#request(url, request, isCrossOrigin ? undefined : this.#authorization)
    const challenge = response.headers['www-authenticate']
    if (response.status !== 401 || challenge === undefined || isCrossOrigin) return response
    this.#authorization = await this.#logIn(challenge)
    return this.#request(url, request, this.#authorization)
  }

  async #request(url: string, request: Request, authorization: string | undefined): Promise<HttpResponse> {
    if (!this.#registry.isAllowed(url)) {
      const remedy = 'add an entry for it to the Secret in hub.publish.registrySecret, without a user'
      const { origin } = new URL(url)
      throw new ExportError('CredentialsMissing', `the registry directs the hub to ${origin}: ${remedy}`)
    }
    const headers = { ...request.headers, ...(authorization !== undefined && { authorization }) }
    return this.#send(url, { ...request, headers, signal: this.#signal })
  }

  /** Returns the `authorization` header for a challenge, fetching a bearer token if needed. */
  async #logIn(challenge: string): Promise<string | undefined> {
    const { login } = this.#registry
    const basic = login && `Basic ${login}`
    const [, realm] = /\bbearer\b.*?\brealm="([^"]+)"/i.exec(challenge) ?? []
    if (realm === undefined) return basic
    const [, service] = /\bservice="([^"]*)"/i.exec(challenge) ?? []
    const url = new URL(realm)
    if (service !== undefined) url.searchParams.set('service', service)
    url.searchParams.set('scope', `repository:${this.#name}:pull,push`)
    const response = await this.#request(url.href, { method: 'GET' }, basic)
    if (response.status !== 200) throw this.#toError('GET', response)
    const { token, access_token: accessToken } = parseResponse(Token, response.body)
    return `Bearer ${token ?? accessToken ?? ''}`
  }

  #toError(method: string, { status, body }: HttpResponse): ExportError {
    const errors = Errors.safeParse(tryParseJson(body))
    const code = errors.success ? ` ${errors.data.errors[0]?.code ?? ''}` : ''
    const message = `the registry responded to ${method} with ${status}${code}`
    if (status !== 401 && status !== 403) return new ExportError('PublishFailed', message)
    const remedy = `allow the user in hub.publish.registrySecret to push to ${this.#name}`
    return new ExportError('PublishDenied', `${message}: ${remedy}`)
  }
}

/** Parses and validates a JSON response. The error never quotes the body. */
export function parseResponse<Shape extends z.ZodType>(shape: Shape, body: Buffer): z.output<Shape> {
  const result = shape.safeParse(tryParseJson(body))
  if (result.success) return result.data
  throw new ExportError('PublishFailed', 'the registry returned an unexpected response body')
}

function tryParseJson(body: Buffer): unknown {
  try {
    return JSON.parse(body.toString())
  } catch {
    return undefined
  }
}
