// A client for one repository, following the OCI Distribution Specification 1.1. Every request, including redirects and
// token requests, goes through the injected `fetch`. A credential goes only to its own registry and that registry's
// token service, and plain HTTP is used only where the caller or the Docker config asks for it.
import { computeDigest } from '#util/digest.ts'
import type { Content } from '../content.ts'
import {
  type Fetch,
  type HttpRequest,
  type HttpResponse,
  type HttpStream,
  readResponse,
} from '../http/client.ts'
import { followRedirects } from '../http/redirects.ts'
import { explainTlsErrors, StorageError } from '../storage-error.ts'
import {
  DOCKER_HUB,
  type DockerConfig,
  findEntry,
  isListed,
  normalizeHost,
  type RegistryEntry,
} from './docker-config.ts'
import { logIn } from './login.ts'
import { toRegistryError } from './responses.ts'

export const IMAGE_MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
export const IMAGE_INDEX = 'application/vnd.oci.image.index.v1+json'
const MANIFEST_TYPES = [
  IMAGE_MANIFEST,
  IMAGE_INDEX,
  'application/vnd.docker.distribution.manifest.v2+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
]
const ACCEPT_MANIFEST = { accept: MANIFEST_TYPES.join(', ') }
/** A blob's path in the API, as opposed to its path in a storage backend. */
const BLOB_PATH = /^\/v2\/.+\/blobs\/sha256(:|%3A)[0-9a-f]{64}$/i

export interface RepositoryOptions {
  /** Includes the port. */
  readonly host: string
  readonly name: string
  readonly fetch: Fetch
  /** Without an entry for the host, access is anonymous. An entry that starts with http:// selects plain HTTP. */
  readonly config: DockerConfig
  readonly plainHttp?: boolean | undefined
  /** Requests tokens that also allow pushing. */
  readonly push?: boolean
}

export class OciRepository {
  readonly #options: RepositoryOptions
  readonly #name: string
  readonly #origin: string
  readonly #entry: RegistryEntry | undefined
  /** By origin. */
  readonly #authorizations = new Map<string, string | undefined>()

  constructor(options: RepositoryOptions) {
    const host = normalizeHost(options.host)
    this.#options = options
    this.#name = host === DOCKER_HUB && !options.name.includes('/') ? `library/${options.name}` : options.name
    this.#entry = findEntry(options.config, host, this.#name)
    const origin = options.plainHttp ? `http://${host}` : (this.#entry?.origin ?? `https://${host}`)
    this.#origin = new URL(origin).origin
  }

  /** `reference` is a tag or a digest, which is verified. Returns undefined if the manifest does not exist. */
  async getManifest(reference: string, signal: AbortSignal): Promise<Buffer | undefined> {
    const request = { method: 'GET', headers: ACCEPT_MANIFEST, signal } as const
    const response = await this.#send(`manifests/${reference}`, request)
    if (response.status === 404) return undefined
    if (response.status !== 200) throw this.#toError('GET', response)
    if (reference.startsWith('sha256:') && computeDigest(response.body) !== reference)
      throw new StorageError('Failed', `the registry returned another manifest than ${reference}`)
    return response.body
  }

  /** Returns the digest of a tag's manifest, or undefined if the registry does not report one. */
  async getManifestDigest(tag: string, signal: AbortSignal): Promise<string | undefined> {
    const request = { method: 'HEAD', headers: ACCEPT_MANIFEST, signal } as const
    const { status, headers } = await this.#send(`manifests/${tag}`, request)
    return status === 200 ? headers['docker-content-digest']?.toString() : undefined
  }

  /** Returns a response with status 200, 206 or 416. The caller verifies the digest. */
  async openBlob(
    digest: string,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<HttpStream> {
    const response = await this.#follow(this.#toUrl(`blobs/${digest}`), { method: 'GET', headers, signal })
    if ([200, 206, 416].includes(response.status)) return response
    throw this.#toError('GET', await readResponse(response))
  }

  /** Returns the referrers index of a manifest, or undefined if the registry has no referrers API. */
  async getReferrers(digest: string, signal: AbortSignal): Promise<Buffer | undefined> {
    const headers = { accept: IMAGE_INDEX }
    const response = await this.#send(`referrers/${digest}`, { method: 'GET', headers, signal })
    return response.status === 200 ? response.body : undefined
  }

  /** Uploads a blob unless the repository already has it. */
  async pushBlob(content: Content, signal: AbortSignal): Promise<void> {
    if (await this.#hasBlob(content.digest, signal)) return
    const empty = { 'content-length': '0' }
    const start = await this.#follow(this.#toUrl('blobs/uploads/'), {
      method: 'POST',
      headers: empty,
      signal,
    })
    const started = await readResponse(start)
    const { location } = started.headers
    if (started.status !== 202 || location === undefined) throw this.#toError('POST', started)
    const upload = new URL(location, start.url)
    upload.searchParams.set('digest', content.digest)
    await this.#put(upload.href, content, 'application/octet-stream', signal)
  }

  /** `reference` is a tag or the manifest's digest. */
  async putManifest(
    reference: string,
    content: Content,
    mediaType: string,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#put(this.#toUrl(`manifests/${reference}`), content, mediaType, signal)
  }

  /** A registry redirects to its storage backend only if the blob exists, so the backend need not be contacted. */
  async #hasBlob(digest: string, signal: AbortSignal): Promise<boolean> {
    const stopAtBackend: Fetch = async (url, request) => {
      const response = await this.#authenticate(url, request)
      const next = URL.parse(response.headers.location ?? url, url)
      const isRedirect = response.status >= 300 && response.status < 400
      return isRedirect && !BLOB_PATH.test(next?.pathname ?? '') ? { ...response, status: 200 } : response
    }
    const url = this.#toUrl(`blobs/${digest}`)
    const response = await readResponse(await followRedirects(stopAtBackend)(url, { method: 'HEAD', signal }))
    if (response.status !== 200 && response.status !== 404) throw this.#toError('HEAD', response)
    return response.status === 200
  }

  async #put(url: string, { size, write }: Content, type: string, signal: AbortSignal): Promise<void> {
    const headers = { 'content-type': type, 'content-length': String(size) }
    const response = await readResponse(
      await this.#follow(url, { method: 'PUT', headers, body: write, signal }),
    )
    if (response.status !== 201) throw this.#toError('PUT', response)
  }

  #toUrl(path: string): string {
    return `${this.#origin}/v2/${this.#name}/${path}`
  }

  async #send(path: string, request: HttpRequest): Promise<HttpResponse> {
    return readResponse(await this.#follow(this.#toUrl(path), request))
  }

  readonly #follow: Fetch = followRedirects(async (url, request) => this.#authenticate(url, request))

  /** Sends one request with the credentials of the URL's origin. It logs in on demand, also when a token has expired. */
  async #authenticate(url: string, request: HttpRequest): Promise<HttpStream> {
    const { origin } = new URL(url)
    const send = async (authorization: string | undefined): Promise<HttpStream> =>
      this.#fetch(url, {
        ...request,
        headers: { ...request.headers, ...(authorization && { authorization }) },
      })
    const cached = this.#authorizations.get(origin)
    const response = await send(cached)
    const challenge = response.status === 401 ? response.headers['www-authenticate'] : undefined
    if (challenge === undefined) {
      if (cached === undefined || !mayBeExpired(request, response)) return response
      response.body.destroy()
      this.#authorizations.delete(origin)
      return this.#authenticate(url, request)
    }
    response.body.destroy()
    const scope = `repository:${this.#name}:${this.#options.push ? 'pull,push' : 'pull'}`
    const login = { challenge, entry: this.#findEntry(url), scope, signal: request.signal }
    const authorization = await logIn(this.#fetch, login)
    this.#authorizations.set(origin, authorization)
    return send(authorization)
  }

  #findEntry(url: string): RegistryEntry | undefined {
    const { origin, host } = new URL(url)
    if (origin === this.#origin) return this.#entry
    const entry = findEntry(this.#options.config, host, this.#name)
    return entry?.origin === origin ? entry : undefined
  }

  /** Upload locations and token services are chosen by the registry, and could otherwise leave HTTPS. */
  readonly #fetch: Fetch = async (url, request) => {
    const { protocol, origin } = new URL(url)
    if (protocol !== 'https:' && this.#origin.startsWith('https:') && !isListed(this.#options.config, url)) {
      const remedy = "correct the registry's external address"
      throw new StorageError('Failed', `the registry directs clients from HTTPS to ${origin}: ${remedy}`)
    }
    return explainTlsErrors(this.#options.fetch)(url, request)
  }

  #toError(method: string, response: HttpResponse): StorageError {
    const error = toRegistryError(method, response)
    const isAnonymous = (this.#entry?.login ?? this.#entry?.identityToken) === undefined
    if (error.status !== 401 || !isAnonymous) return error
    const helper = this.#options.config.usesHelper ? ' (Docker credential helpers are not supported)' : ''
    const message = `${error.message}, and there are no credentials for ${this.#options.host}${helper}`
    return new StorageError('Unauthenticated', message, { status: error.status })
  }
}

/** Some registries reject an expired token without a challenge. A write is not repeated, as it may have had an effect. */
function mayBeExpired({ method }: HttpRequest, { status }: HttpStream): boolean {
  return (method === 'GET' || method === 'HEAD') && [400, 401, 403].includes(status)
}
