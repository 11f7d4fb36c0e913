// Resumable download of a content-addressed blob. Bytes go to a `.partial` file that survives restarts. The file is
// renamed once it is verified and fsynced, and never exceeds the declared size. Only bytes from an earlier process are
// re-read. Concurrent downloads of one blob into one directory are not supported.
import { constants } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { type FileHandle, mkdir, open, rename, rm } from 'node:fs/promises'

import { isDiskUnusable } from '#util/files/disk-errors.ts'
import { fsyncPath, syncOrTruncate } from '#util/files/durable.ts'
import { Backoff, type BackoffOptions } from '#util/backoff.ts'
import { replayIntoCheck, receiveBody } from './receive-body.ts'
import { RunningDigest } from '#util/digest.ts'
import { sleep } from '#util/sleep.ts'
import { type MinThroughput, type Sender, byteCountHeader, readProblem } from './http.ts'
import { blobPath } from '../protocol.ts'
import { toRetryableError, pushbackMs } from '../pushback.ts'
import type { VerifiedFiles } from '../verified-files.ts'
import {
  type BlobReference,
  DownloadError,
  blobFile,
  partialFile,
  isBlobComplete,
  fileSize,
} from '../blob-files.ts'

export interface DownloadOptions {
  readonly http: Sender
  readonly signal: AbortSignal
  /** Uniform in [0, 1). */
  readonly random: () => number
  /** Called before each backoff delay. */
  readonly onRetry?: (error: Error, waitMs: number) => void
  /** Maximum number of consecutive attempts without progress. */
  readonly maxStalledAttempts?: number
  readonly backoff?: BackoffOptions
  readonly pace?: MinThroughput
  readonly verified?: VerifiedFiles
}

const DEFAULT_STALLED_ATTEMPTS = 8
/** The download fails after this many digest mismatches. */
const MAX_CORRUPT = 3
/** Retryable 4xx statuses: token rotation, timeout, overload. */
const RETRYABLE_STATUSES = new Set([401, 408, 425, 429])

/** Returns the path of the complete, verified file. */
export async function downloadBlob(
  blob: BlobReference,
  dir: string,
  options: DownloadOptions,
): Promise<string> {
  const path = blobFile(dir, blob)
  const partial = new PartialDownload(partialFile(path))
  await mkdir(dir, { recursive: true })
  if (await isBlobComplete(path, blob, options.verified)) return path
  const retries = new RetryPolicy(options)
  for (;;) {
    const before = await fileSize(partial.path)
    try {
      await fetchRest(blob, partial, options)
      await rename(partial.path, path)
      await fsyncPath(dir)
      await options.verified?.add(path)
      return path
    } catch (error) {
      options.signal.throwIfAborted()
      const progress = (await fileSize(partial.path)) > before
      await retries.afterFailure(error, progress)
    }
  }
}

/** A partial download. Its running digest is cached between attempts to avoid re-reading the file. */
class PartialDownload {
  readonly path: string
  #digest: RunningDigest | undefined

  constructor(path: string) {
    this.path = path
  }

  /** Returns the running digest of the file's contents. The caller owns the digest until it calls `keep`. */
  async take(file: FileHandle): Promise<RunningDigest> {
    const { size } = await file.stat()
    const cached = this.#digest
    this.#digest = undefined
    if (cached?.size === size) return cached
    const digest = new RunningDigest()
    await replayIntoCheck(digest, file, size)
    return digest
  }

  /** Caches the digest for the next attempt. The digest must match the file's contents exactly. */
  keep(digest: RunningDigest): void {
    this.#digest = digest
  }
}

class RetryPolicy {
  readonly #options: DownloadOptions
  readonly #backoff: Backoff
  #stalled = 0
  #corrupt = 0

  constructor(options: DownloadOptions) {
    this.#options = options
    this.#backoff = new Backoff(options.random, options.backoff)
  }

  async afterFailure(error: unknown, progress: boolean): Promise<void> {
    const retryable = requireRetryable(error)
    if (progress) this.#backoff.reset()
    this.#stalled = progress ? 0 : this.#stalled + 1
    if (retryable instanceof BlobCorruptError) this.#corrupt += 1
    if (this.#corrupt >= MAX_CORRUPT) throw new DownloadError('BlobCorrupt', retryable.message)
    if (this.#stalled >= (this.#options.maxStalledAttempts ?? DEFAULT_STALLED_ATTEMPTS)) throw retryable
    const waitMs = this.#backoff.next(pushbackMs(retryable))
    this.#options.onRetry?.(retryable, waitMs)
    await sleep(waitMs, this.#options.signal)
  }
}

/** Returns the error if it is retryable, and throws otherwise. */
function requireRetryable(error: unknown): Error {
  if (!(error instanceof Error) || error instanceof DownloadError) throw error
  if (!isDiskUnusable(error)) return error
  throw new DownloadError('DiskUnusable', error.message, { cause: error })
}

class BlobCorruptError extends Error {}

/** Downloads the remaining bytes. On success the partial file is complete, verified and fsynced. */
async function fetchRest(
  blob: BlobReference,
  partial: PartialDownload,
  options: DownloadOptions,
): Promise<void> {
  await using file = await open(partial.path, constants.O_RDWR | constants.O_CREAT)
  if ((await file.stat()).size > blob.size) await file.truncate(0)
  let digest = await partial.take(file)
  if (digest.size < blob.size) {
    const { http, signal, pace } = options
    const headers: Record<string, string> = digest.size > 0 ? { range: `bytes=${digest.size}-` } : {}
    const request = { method: 'GET', path: blobPath(blob.digest), headers, signal } as const
    const response = await http.send(pace ? { ...request, pace } : request)
    try {
      digest = await alignWithResponse(response, file, { blob, digest })
      await receive(response, file, { blob, digest })
    } finally {
      response.destroy()
      if ((await file.stat()).size === digest.size) partial.keep(digest)
    }
  }
  await syncOrTruncate(file)
  if (digest.value() === blob.digest) return
  await rm(partial.path, { force: true })
  throw new BlobCorruptError(`blob ${blob.digest}: the bytes received have the digest ${digest.value()}`)
}

interface Position {
  readonly blob: BlobReference
  /** The digest of the bytes already on disk. */
  readonly digest: RunningDigest
}

async function receive(
  response: IncomingMessage,
  file: FileHandle,
  { blob, digest }: Position,
): Promise<void> {
  const remaining = blob.size - digest.size
  const announced = byteCountHeader(response.headers, 'content-length')
  if (announced !== undefined && announced !== remaining)
    throw sizeMismatchError(blob, digest.size + announced)
  const end = await receiveBody(response, { file, check: digest, room: remaining })
  if (end === 'tooLong') {
    await file.truncate(0)
    throw sizeMismatchError(blob)
  }
  if (digest.size < blob.size) {
    const cause = response.errored?.message ?? 'the connection ended'
    throw new Error(`blob ${blob.digest}: ${cause}, after ${digest.size} of ${blob.size} bytes`)
  }
}

/** Checks the status and aligns the file with the start of the response body. Returns the file's digest. */
async function alignWithResponse(
  response: IncomingMessage,
  file: FileHandle,
  { blob, digest }: Position,
): Promise<RunningDigest> {
  switch (response.statusCode) {
    case 200:
      // Avoid an unnecessary await: if the connection closes before the body is read, its buffered bytes are lost.
      if (digest.size > 0) await file.truncate(0)
      return new RunningDigest()
    case 206: {
      const range = response.headers['content-range']
      if (range === `bytes ${digest.size}-${blob.size - 1}/${blob.size}`) return digest
      await file.truncate(0)
      const got = range ?? 'no content-range'
      throw new Error(`blob ${blob.digest}: requested bytes from ${digest.size} of ${blob.size}, got ${got}`)
    }
    case 416:
      await file.truncate(0)
      throw new Error(`blob ${blob.digest}: the hub rejected the range starting at byte ${digest.size}`)
    default:
      throw await toResponseError(response, blob)
  }
}

async function toResponseError(response: IncomingMessage, blob: BlobReference): Promise<Error> {
  const status = response.statusCode ?? 0
  const { title, detail } = await readProblem(response)
  const message = `blob ${blob.digest}: the hub answered ${status} ${title}: ${detail}`
  const retryable = status >= 500 || RETRYABLE_STATUSES.has(status)
  return retryable ? toRetryableError(message, response) : new DownloadError(title, message)
}

function sizeMismatchError(blob: BlobReference, bytes?: number): DownloadError {
  return new DownloadError(
    'BlobSizeMismatch',
    `blob ${blob.digest}: expected ${blob.size} bytes, but the hub sent ${bytes ?? 'more'}`,
  )
}
