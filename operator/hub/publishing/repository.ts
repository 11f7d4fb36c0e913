// A client for one repository, following the OCI Distribution Specification 1.1. It answers authentication challenges
// with the registry's credentials, never follows redirects, and contacts only configured servers.
import { z } from 'zod'
import type { Answer, Outgoing, Send } from '../outbound.ts'
import { type Content, PublishError } from './copied.ts'
import type { Registry } from './credentials.ts'

export const IMAGE_MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
export const IMAGE_INDEX = 'application/vnd.oci.image.index.v1+json'

type Request = Omit<Outgoing, 'signal'>

const Token = z.object({ token: z.string().optional(), access_token: z.string().optional() })
const Errors = z.object({ errors: z.array(z.object({ code: z.string().regex(/^[A-Z_]{1,64}$/) })).min(1) })

export class Repository {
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
    const there = await this.#ask(`blobs/${content.digest}`, { method: 'HEAD' })
    // Some registries redirect to their storage backend if the blob exists.
    if (there.status === 200 || (there.status >= 300 && there.status < 400)) return
    if (there.status !== 404) throw this.#refusal('HEAD', there)
    const begun = await this.#ask('blobs/uploads/', { method: 'POST', headers: { 'content-length': '0' } })
    const { location } = begun.headers
    if (begun.status !== 202 || location === undefined) throw this.#refusal('POST', begun)
    const upload = new URL(location, this.#urlOf('blobs/uploads/'))
    upload.searchParams.set('digest', content.digest)
    const headers = { 'content-type': 'application/octet-stream', 'content-length': String(content.size) }
    const sent = await this.#ask(upload.href, { method: 'PUT', headers, body: content.write })
    if (sent.status !== 201) throw this.#refusal('PUT', sent)
  }

  /** Returns undefined if the manifest does not exist. @param reference a tag or a digest */
  async manifest(reference: string): Promise<Buffer | undefined> {
    const headers = { accept: `${IMAGE_MANIFEST}, ${IMAGE_INDEX}` }
    const answer = await this.#ask(`manifests/${reference}`, { method: 'GET', headers })
    if (answer.status === 404) return undefined
    if (answer.status !== 200) throw this.#refusal('GET', answer)
    return answer.body
  }

  async putManifest(reference: string, content: Content, mediaType: string): Promise<void> {
    const headers = { 'content-type': mediaType, 'content-length': String(content.size) }
    const answer = await this.#ask(`manifests/${reference}`, { method: 'PUT', headers, body: content.write })
    if (answer.status !== 201) throw this.#refusal('PUT', answer)
  }

  /** Returns the referrers index of a manifest, or undefined if the registry has no referrers API. */
  async referrers(digest: string): Promise<Buffer | undefined> {
    const answer = await this.#ask(`referrers/${digest}`, { method: 'GET', headers: { accept: IMAGE_INDEX } })
    return answer.status === 200 ? answer.body : undefined
  }

  #urlOf(path: string): string {
    return `${this.#registry.origin}/v2/${this.#name}/${path}`
  }

  /** @param path a path relative to the repository, or an absolute URL from the registry */
  async #ask(path: string, request: Request): Promise<Answer> {
    const url = path.includes('://') ? path : this.#urlOf(path)
    // Never send the registry's credentials to another origin, such as its storage backend.
    const isElsewhere = new URL(url).origin !== this.#registry.origin
    const answer = await this.#request(url, request, isElsewhere ? undefined : this.#authorization)
    const challenge = answer.headers['www-authenticate']
    if (answer.status !== 401 || challenge === undefined || isElsewhere) return answer
    this.#authorization = await this.#logIn(challenge)
    return this.#request(url, request, this.#authorization)
  }

  async #request(url: string, request: Request, authorization: string | undefined): Promise<Answer> {
    if (!this.#registry.isNamed(url)) {
      const remedy = 'add an entry for it to the Secret in hub.publish.registrySecret, without a user'
      const { origin } = new URL(url)
      throw new PublishError('CredentialsMissing', `the registry directs the hub to ${origin}: ${remedy}`)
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
    const answer = await this.#request(url.href, { method: 'GET' }, basic)
    if (answer.status !== 200) throw this.#refusal('GET', answer)
    const { token, access_token: accessToken } = parsedAs(Token, answer.body)
    return `Bearer ${token ?? accessToken ?? ''}`
  }

  #refusal(method: string, { status, body }: Answer): PublishError {
    const errors = Errors.safeParse(parsed(body))
    const code = errors.success ? ` ${errors.data.errors[0]?.code ?? ''}` : ''
    const said = `the registry responded to ${method} with ${status}${code}`
    if (status !== 401 && status !== 403) return new PublishError('PublishFailed', said)
    const remedy = `allow the user in hub.publish.registrySecret to push to ${this.#name}`
    return new PublishError('PublishDenied', `${said}: ${remedy}`)
  }
}

/** Parses and validates a JSON response. The error never quotes the body. */
export function parsedAs<Shape extends z.ZodType>(shape: Shape, body: Buffer): z.output<Shape> {
  const result = shape.safeParse(parsed(body))
  if (result.success) return result.data
  throw new PublishError('PublishFailed', 'the registry returned an unexpected response body')
}

function parsed(body: Buffer): unknown {
  try {
    return JSON.parse(body.toString())
  } catch {
    return undefined
  }
}
