// A client for one S3 bucket. Every request goes through the injected `fetch`, and only requests to the configured
// server are signed. If the server reports another region for the bucket, the client switches to it.
import type { IncomingHttpHeaders } from 'node:http'
import { Readable } from 'node:stream'
import { AwsV4Signer } from 'aws4fetch'
import { computeDigest, digestHex } from '#util/digest.ts'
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
import { getErrorCode, getReportedRegion, toS3Error } from './responses.ts'
import { getBucketUrl, isBucketServer, type S3Settings } from './settings.ts'

/** Object metadata that holds the digest, because not every S3 server reports a checksum. */
export const DIGEST_HEADER = 'x-amz-meta-sha256'
const EMPTY_SHA256 = digestHex(computeDigest(new Uint8Array()))

export interface BucketOptions {
  readonly name: string
  readonly settings: S3Settings
  readonly fetch: Fetch
  readonly now: () => number
  /** Called if the server rejects conditional writes as such. The client then writes unconditionally. */
  readonly onUnconditional?: () => void
}

export interface PutOptions {
  readonly type: string
  /** Writes only if there is no such object, or only if it still has this ETag. */
  readonly condition?: 'absent' | { readonly etag: string } | undefined
  readonly signal: AbortSignal
}

type Headers = Readonly<Record<string, string>>

export class S3Bucket {
  readonly #options: BucketOptions
  #settings: S3Settings
  #hasConditions = true

  constructor(options: BucketOptions) {
    this.#options = options
    this.#settings = options.settings
  }

  /** Returns a response with status 200, 206 or 416. */
  async openObject(key: string, headers: Headers, signal: AbortSignal): Promise<HttpStream> {
    const response = await this.#request(key, { method: 'GET', headers, signal })
    if ([200, 206, 416].includes(response.status)) return response
    throw this.#toError('GET', await readResponse(response))
  }

  /** Reads a small object. Returns undefined if it does not exist. */
  async getObject(key: string, signal: AbortSignal): Promise<HttpResponse | undefined> {
    const response = await readResponse(await this.#request(key, { method: 'GET', signal }))
    if (response.status === 404 && getErrorCode(response) !== 'NoSuchBucket') return undefined
    if (response.status !== 200) throw this.#toError('GET', response)
    return response
  }

  /** Returns undefined if the object does not exist. */
  async headObject(key: string, signal: AbortSignal): Promise<IncomingHttpHeaders | undefined> {
    const response = await readResponse(await this.#request(key, { method: 'HEAD', signal }))
    if (response.status === 404) return undefined
    if (response.status === 200) return response.headers
    // A response to HEAD has no body, so only a GET can reveal the error code or the region.
    const stream = await this.#request(key, { method: 'GET', signal })
    if (stream.status !== 200 && stream.status !== 404) throw this.#toError('GET', await readResponse(stream))
    stream.body.destroy()
    return stream.status === 200 ? stream.headers : undefined
  }

  /** Returns false if the condition did not hold. Some servers ignore conditions, so read back what matters. */
  async putObject(key: string, content: Content, options: PutOptions): Promise<boolean> {
    const conditions = this.#hasConditions ? toConditionHeaders(options.condition) : []
    for (const condition of conditions) {
      const response = await this.#put(key, content, options, condition)
      if (response.status === 200) return true
      if (response.status === 501 || getErrorCode(response) === 'NotImplemented') {
        this.#hasConditions = false
        this.#options.onUnconditional?.()
        return this.putObject(key, content, options)
      }
      if (!isConflict(response)) throw this.#toError('PUT', response)
    }
    if (conditions.length > 0) return false
    const response = await this.#put(key, content, options, {})
    if (response.status !== 200) throw this.#toError('PUT', response)
    return true
  }

  async #put(
    key: string,
    content: Content,
    { type, signal }: PutOptions,
    condition: Headers,
  ): Promise<HttpResponse> {
    const headers = { 'content-type': type, 'content-length': String(content.size), ...condition }
    const hex = digestHex(content.digest)
    const signed = { 'x-amz-content-sha256': hex, [DIGEST_HEADER]: hex }
    const send = async (more: Headers): Promise<HttpResponse> =>
      readResponse(
        await this.#request(
          key,
          { method: 'PUT', headers, body: content.write, signal },
          { ...signed, ...more },
        ),
      )
    const response = await send({})
    if (getErrorCode(response) !== 'InvalidRequest') return response
    // A bucket with Object Lock requires a checksum, which some other servers reject.
    return send({ 'x-amz-checksum-sha256': Buffer.from(hex, 'hex').toString('base64') })
  }

  async #request(key: string, request: HttpRequest, signed: Headers = {}): Promise<HttpStream> {
    const fetch = followRedirects(async (url, hop) => {
      const headers = { ...hop.headers, ...(await this.#sign(url, hop.method, signed)) }
      return explainTlsErrors(this.#options.fetch)(url, { ...hop, headers })
    })
    const send = async (): Promise<HttpStream> =>
      fetch(`${getBucketUrl(this.#settings, this.#options.name)}/${encodeKey(key)}`, request)
    const stream = await send()
    if (stream.status !== 301 && stream.status !== 400) return stream
    const response = await readResponse(stream)
    const region = getReportedRegion(response) ?? this.#settings.region
    if (region === this.#settings.region) return { ...stream, body: Readable.from([response.body]) }
    this.#settings = { ...this.#settings, region }
    return send()
  }

  /** Signs only the host and the x-amz headers, because proxies rewrite others. */
  async #sign(url: string, method: string, headers: Headers): Promise<Headers> {
    const { keys, region } = this.#settings
    const isPresigned = new URL(url).searchParams.has('X-Amz-Signature')
    if (!keys || isPresigned || !isBucketServer(this.#settings, this.#options.name, url)) return headers
    const signer = new AwsV4Signer({
      ...keys,
      region,
      service: 's3',
      method,
      url,
      headers: { 'x-amz-content-sha256': EMPTY_SHA256, ...headers },
      datetime: new Date(this.#options.now()).toISOString().replace(/[:-]|\.\d{3}/g, ''),
    })
    return Object.fromEntries((await signer.sign()).headers)
  }

  #toError(method: string, response: HttpResponse): StorageError {
    return toS3Error(method, response, { isAnonymous: !this.#settings.keys })
  }
}

/** Lists the headers to try in turn. Some releases of Ceph match an ETag only without its quotes. */
function toConditionHeaders(condition: PutOptions['condition']): Headers[] {
  if (condition === undefined) return []
  if (condition === 'absent') return [{ 'if-none-match': '*' }]
  const etags = new Set([condition.etag, condition.etag.replaceAll('"', '')])
  return [...etags].map((etag) => ({ 'if-match': etag }))
}

/** AWS answers 409 while another write is in progress, and 404 to If-Match once the object is deleted. */
function isConflict(response: HttpResponse): boolean {
  return (
    response.status === 412 || ['ConditionalRequestConflict', 'NoSuchKey'].includes(getErrorCode(response))
  )
}

/** Escapes everything but the unreserved characters of RFC 3986, as Signature Version 4 requires. */
function encodeKey(key: string): string {
  const segments = key.split('/')
  // URL parsers resolve these segments, which could even lead to another bucket.
  if (segments.some((segment) => segment === '.' || segment === '..'))
    throw new StorageError('Failed', `the key ${key} has a segment "." or "..": rename the object`)
  const escape = (character: string): string => `%${character.charCodeAt(0).toString(16).toUpperCase()}`
  return segments.map((segment) => encodeURIComponent(segment).replace(/[!'()*]/g, escape)).join('/')
}
