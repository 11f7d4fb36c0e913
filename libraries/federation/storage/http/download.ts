// Downloads a file, and resumes after a broken connection or an earlier failed call. Bytes from two responses are joined
// only if an expected digest or an equal strong ETag shows that they belong to the same file.
import { pipeline, type Readable, type Transform } from 'node:stream'
import { createBrotliDecompress, createGunzip, createInflate } from 'node:zlib'
import { computeFileDigest } from '#util/digest.ts'
import { retry } from '#util/retry.ts'
import { StorageError } from '../storage-error.ts'
import type { HttpStream } from './client.ts'
import { PartialFile } from './partial-file.ts'

/** Sends a GET request with these additional headers. It may throw its own error for a status other than 416. */
export type RequestFile = (headers: Readonly<Record<string, string>>) => Promise<HttpStream>

export interface DownloadOptions {
  readonly maximumBytes: number
  /** sha256:HEX. */
  readonly digest?: string | undefined
  /** Sees the complete file before its digest is checked. If it throws, the file is removed. */
  readonly inspect?: (path: string) => Promise<void>
  readonly signal: AbortSignal
}

export interface DownloadedFile {
  readonly digest: string
  readonly size: number
}

export class HttpStatusError extends Error {
  override name = 'HttpStatusError'
  readonly status: number

  constructor({ url, status }: Pick<HttpStream, 'url' | 'status'>) {
    super(`${new URL(url).origin} responded with status ${status}`)
    this.status = status
  }
}

export class FileTooLargeError extends Error {
  override name = 'FileTooLargeError'
}

export class DigestMismatchError extends Error {
  override name = 'DigestMismatchError'
  readonly actual: string
  readonly expected: string

  constructor(actual: string, expected: string) {
    super(`the file has digest ${actual}; expected ${expected}`)
    this.actual = actual
    this.expected = expected
  }
}

class InterruptedError extends Error {
  override name = 'InterruptedError'
}

/** A call gives up after this many requests in a row that got less than MIN_PROGRESS_BYTES further. */
const MAX_FUTILE_REQUESTS = 5
const MIN_PROGRESS_BYTES = 64 * 1024
/** How servers and proxies that do not support ranges reject them. */
const RANGE_REJECTIONS = [400, 403, 412, 501]
const DECODERS = new Map<string, () => Transform>([
  ['gzip', createGunzip],
  ['x-gzip', createGunzip],
  ['deflate', createInflate],
  ['br', createBrotliDecompress],
])

/**
 * Creates `path` once the file is complete and verified. A failure leaves `path`.partial and `path`.partial.json for the
 * next call. Only one call at a time may use a path. Without a digest, a path must always stand for the same URL.
 */
export async function downloadFile(
  request: RequestFile,
  path: string,
  options: DownloadOptions,
): Promise<DownloadedFile> {
  const file = await PartialFile.open(path, options.digest)
  const isJoined = await complete(request, file, options)
  await options.inspect?.(file.path).catch(async (error: unknown) => {
    await file.discard()
    throw error
  })
  const digest = await computeFileDigest(file.path)
  const size = file.size
  if (options.digest === undefined || digest === options.digest) {
    await file.moveTo(path)
    return { digest, size }
  }
  await file.discard()
  if (!isJoined) throw new DigestMismatchError(digest, options.digest)
  // The file may have changed between the parts, or the kept part may be damaged. Only one whole response can tell.
  return await downloadFile(async () => request({}), path, options)
}

/** Returns whether the file consists of several responses. */
async function complete(request: RequestFile, file: PartialFile, options: DownloadOptions): Promise<boolean> {
  let furthest = file.size
  let futile = 0
  const attempt = () => transfer(request, file, options)
  return await retry(attempt, async (error) => {
    if (error instanceof FileTooLargeError) await file.discard()
    if (!(error instanceof InterruptedError) || options.signal.aborted) throw error
    futile += 1
    if (file.size >= furthest + MIN_PROGRESS_BYTES) [furthest, futile] = [file.size, 0]
    if (futile === MAX_FUTILE_REQUESTS) throw error
  })
}

/** Sends one request. Returns whether it continued the file. */
async function transfer(request: RequestFile, file: PartialFile, options: DownloadOptions): Promise<boolean> {
  const ranged = file.resumeOffset > 0 ? await requestRest(request, file) : undefined
  const response = ranged ?? (await request({}))
  try {
    const isRest = ranged !== undefined && isPartial(ranged)
    if (isRest) await receiveRest(response, file, options)
    else await receiveWhole(response, file, options)
    return isRest
  } finally {
    response.body.destroy()
  }
}

/** Returns undefined if the server may have rejected the range as such. */
async function requestRest(request: RequestFile, file: PartialFile): Promise<HttpStream | undefined> {
  const { etag } = file.identity
  try {
    const response = await request({ range: `bytes=${file.size}-`, ...(etag && { 'if-range': etag }) })
    if (!RANGE_REJECTIONS.includes(response.status)) return response
    response.body.destroy()
  } catch (error) {
    if (!(error instanceof StorageError && RANGE_REJECTIONS.includes(error.status))) throw error
  }
  return undefined
}

/** Some servers send a range with status 200. */
function isPartial({ status, headers }: HttpStream): boolean {
  return status === 206 || status === 416 || (status === 200 && 'content-range' in headers)
}

async function receiveWhole(
  response: HttpStream,
  file: PartialFile,
  options: DownloadOptions,
): Promise<void> {
  if (response.status !== 200) throw new HttpStatusError(response)
  // Some servers compress although the request forbids it. Their ranges count compressed bytes, so there is no resuming.
  const decoder = getDecoder(response)
  if (!decoder) assertFits(Number(response.headers['content-length'] ?? 0), options)
  // A digest makes the ETag unnecessary, which may differ between the servers behind one address.
  const identity = options.digest ? { digest: options.digest } : { etag: getStrongEtag(response) }
  await file.restart(decoder ? {} : identity)
  const body = decoder ? pipeline(response.body, decoder(), () => undefined) : response.body
  await file.append(readBody(body, 0, options))
}

async function receiveRest(response: HttpStream, file: PartialFile, options: DownloadOptions): Promise<void> {
  const [, start, total] = /^bytes (\d+)-\d+\/(\d+)$/.exec(response.headers['content-range'] ?? '') ?? []
  // A server may honor Range and ignore If-Range.
  const isSameFile = file.identity.digest !== undefined || getStrongEtag(response) === file.identity.etag
  if (Number(start) !== file.size || !isSameFile || getDecoder(response)) {
    await file.discard()
    throw new InterruptedError('the server did not continue the same file')
  }
  assertFits(Number(total), options)
  await file.append(readBody(response.body, file.size, options))
  if (file.size !== Number(total))
    throw new InterruptedError(`received ${file.size} of ${Number(total)} bytes`)
}

async function* readBody(body: Readable, offset: number, options: DownloadOptions): AsyncIterable<Buffer> {
  let size = offset
  try {
    for await (const chunk of body as AsyncIterable<Buffer>) {
      size += chunk.byteLength
      assertFits(size, options)
      yield chunk
    }
  } catch (error) {
    if (error instanceof FileTooLargeError) throw error
    throw new InterruptedError(`the download broke off after ${size} bytes`, { cause: error })
  }
}

function assertFits(size: number, { maximumBytes }: DownloadOptions): void {
  if (size > maximumBytes) throw new FileTooLargeError(`the file is larger than ${maximumBytes} bytes`)
}

function getStrongEtag({ headers: { etag } }: HttpStream): string | undefined {
  return etag?.startsWith('W/') ? undefined : etag
}

function getDecoder({ headers }: HttpStream): (() => Transform) | undefined {
  return DECODERS.get(headers['content-encoding']?.toLowerCase() ?? '')
}
