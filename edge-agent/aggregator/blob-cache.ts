// Caches the hub's blobs. Concurrent clients share one download and receive its bytes as they arrive. Campaign blobs
// stay while they are referenced. Published models are evicted (LRU) above a size limit.
import { open, readdir, rm, stat } from 'node:fs/promises'
import type { ServerResponse } from 'node:http'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

import { isDiskFull, ignoreMissing } from '#util/files/disk-errors.ts'
import { writeBlobHeaders } from '#federation/coordinator/server/blob-headers.ts'
import { IdleTimer } from '#federation/coordinator/server/blob-server.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { type Exchange, requireMethod } from '#federation/coordinator/server/http.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import { registerReclaimer } from '#util/files/reclaim-space.ts'
import { Backoff } from '#util/backoff.ts'
import { sleep } from '#util/sleep.ts'
import { downloadBlob } from '#federation/wire/transfer/download.ts'
import { type Sender, byteCountHeader } from '#federation/wire/transfer/http.ts'
import { MAX_BLOB_BYTES, blobPath } from '#federation/wire/protocol.ts'
import { sendFile } from '#federation/wire/transfer/send-file.ts'
import { DownloadError } from '#federation/wire/blob-files.ts'

export interface BlobCacheOptions {
  readonly blobs: BlobStore
  readonly hub: Sender
  /** Sizes of the blobs that the campaign references, by digest. */
  readonly referenced: () => ReadonlyMap<string, number | undefined>
  readonly idleMs: number
  readonly onFetched: (bytes: number) => void
  readonly onSent: (bytes: number) => void
  readonly onProblem: (error: Error) => void
  /** Called with the number of missing bytes when a download fails because the disk is full. */
  readonly onDiskFull: (missing: number) => void
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly signal: AbortSignal
}

/** Size limit for cached published models. The campaign's own blobs do not count toward it. */
const MAX_MODEL_BYTES = 4 * 1024 * 1024 * 1024
const MAX_FETCHES = 64
const POLL_MS = 20
/** How long a failed lookup at the hub is cached. */
const NEGATIVE_CACHE_MS = 5_000

interface Fetch extends BlobReference {
  readonly ended: Promise<unknown>
  state: 'running' | 'done' | 'failed'
}

interface SendCursor {
  readonly at: number
  readonly response: ServerResponse
  readonly onSent: (bytes: number) => void
}

export class BlobCache {
  readonly #options: BlobCacheOptions
  readonly #dir: string
  readonly #fetches = new Map<string, Promise<Fetch>>()
  /** Sizes of cached models by digest, least recently used first. */
  readonly #models = new Map<string, number>()

  constructor(options: BlobCacheOptions) {
    this.#options = options
    this.#dir = dirname(options.blobs.path(`sha256:${'0'.repeat(64)}`))
  }

  /** Indexes the blobs that a previous process left on disk. */
  async open(): Promise<void> {
    const found: { digest: string; size: number; usedMs: number }[] = []
    for (const name of await readdir(this.#dir)) {
      if (!/^[0-9a-f]{64}$/.test(name)) continue
      const { size, atimeMs } = await stat(join(this.#dir, name))
      found.push({ digest: `sha256:${name}`, size, usedMs: atimeMs })
    }
    for (const { digest, size } of found.sort((a, b) => a.usedMs - b.usedMs)) this.#models.set(digest, size)
    registerReclaimer(async () => this.#evictModels())
  }

  /** Evicted models are downloaded again on demand. */
  async #evictModels(): Promise<void> {
    const referenced = this.#options.referenced()
    // A blob that is still downloading stays in the index, so that a later eviction can remove it.
    const isEvictable = (digest: string): boolean => !referenced.has(digest) && !this.#fetches.has(digest)
    for (const digest of [...this.#models.keys()].filter(isEvictable)) {
      this.#models.delete(digest)
      await rm(this.#options.blobs.path(digest), { force: true })
    }
  }

  /** Digests that garbage collection must retain: the campaign's blobs and the models within the size limit. */
  getRetained(): Set<string> {
    const referenced = this.#options.referenced()
    const retained = new Set(referenced.keys())
    let bytes = 0
    for (const [digest, size] of [...this.#models].reverse()) {
      if (referenced.has(digest)) {
        this.#models.delete(digest)
        continue
      }
      bytes += size
      if (bytes > MAX_MODEL_BYTES) this.#models.delete(digest)
      else retained.add(digest)
    }
    return retained
  }

  prefetch(wanted: readonly BlobReference[]): void {
    for (const { digest, size } of wanted) {
      this.#getOrFetch({ digest, size }).catch((error: unknown) => {
        if (error instanceof Error) this.#options.onProblem(error)
      })
    }
  }

  async serve(exchange: Exchange, digest: string, count?: (bytes: number) => void): Promise<void> {
    requireMethod(exchange, ['GET', 'HEAD'])
    const referenced = this.#options.referenced()
    const fetch = await this.#getOrFetch({ digest, size: referenced.get(digest) })
    this.#models.delete(digest)
    if (!referenced.has(digest)) this.#models.set(digest, fetch.size)
    const start = writeBlobHeaders(exchange, fetch)
    if (start !== undefined) await this.#send(fetch, start, exchange.response, count)
  }

  async #getOrFetch(wanted: { digest: string; size: number | undefined }): Promise<Fetch> {
    const { digest } = wanted
    const inFlight = this.#fetches.get(digest)
    if (inFlight) return await inFlight
    const size = await this.#options.blobs.size(digest)
    if (size !== undefined) return { digest, size, ended: Promise.resolve(), state: 'done' }
    const racing = this.#fetches.get(digest)
    if (racing) return await racing
    if (this.#fetches.size >= MAX_FETCHES) {
      throw new RequestError(
        'unavailable',
        'TooManyDownloads',
        `${MAX_FETCHES} blob downloads are already in progress`,
      )
    }
    const started = this.#startFetch(wanted)
    this.#fetches.set(digest, started)
    started.then(
      async ({ ended }) => ended.then(() => this.#fetches.delete(digest)),
      // Cache the failure: an immediate retry would get the same response from the hub.
      () => setTimeout(() => this.#fetches.delete(digest), NEGATIVE_CACHE_MS).unref(),
    )
    return await started
  }

  async #startFetch({
    digest,
    size: announced,
  }: {
    digest: string
    size: number | undefined
  }): Promise<Fetch> {
    const size = announced ?? (await this.#fetchSize(digest))
    if (size > MAX_BLOB_BYTES) {
      throw new RequestError(
        'tooLarge',
        'BlobTooLarge',
        `blob ${digest} has ${size} bytes; the limit is ${MAX_BLOB_BYTES}`,
      )
    }
    const fetch: Fetch = { digest, size, state: 'running', ended: Promise.resolve() }
    const ended = this.#fetch(fetch).then(
      () => {
        fetch.state = 'done'
        this.#options.onFetched(size)
      },
      async (error: unknown) => {
        fetch.state = 'failed'
        if (!(error instanceof Error) || this.#options.signal.aborted) return
        this.#options.onProblem(error)
        if (isDiskFull(error)) this.#options.onDiskFull(size - (await this.#statDownload(fetch)).end)
      },
    )
    return Object.assign(fetch, { ended })
  }

  async #fetch(blob: BlobReference): Promise<void> {
    const { hub: http, signal, random, onProblem } = this.#options
    await downloadBlob(blob, this.#dir, { http, signal, random, onRetry: onProblem })
  }

  async #fetchSize(digest: string): Promise<number> {
    const { hub, signal, random } = this.#options
    const backoff = new Backoff(random)
    for (let attempt = 0; ; attempt++) {
      const head = await hub
        .send({ method: 'HEAD', path: blobPath(digest), signal })
        .catch((error: unknown) => (error instanceof Error ? error : new Error(String(error))))
      if (!(head instanceof Error)) {
        head.resume()
        const size = byteCountHeader(head.headers, 'content-length')
        if (head.statusCode === 200 && size !== undefined) return size
        if (head.statusCode === 404)
          throw new RequestError('missing', 'UnknownBlob', `there is no blob ${digest}`)
      }
      if (attempt >= 2)
        throw new RequestError(
          'unavailable',
          'ParentUnreachable',
          `blob ${digest} is not cached, and the hub is unreachable`,
        )
      await sleep(backoff.next(), signal)
    }
  }

  /** If the download is still in progress, its bytes are streamed as they arrive. */
  async #send(
    fetch: Fetch,
    start: number,
    response: ServerResponse,
    count?: (bytes: number) => void,
  ): Promise<void> {
    const idle = new IdleTimer(this.#options.idleMs, () => response.destroy())
    const onSent = (bytes: number): void => {
      idle.touch()
      this.#options.onSent(bytes)
      count?.(bytes)
    }
    try {
      let at = start
      while (at < fetch.size && !response.destroyed)
        at = await this.#sendAvailable(fetch, { at, response, onSent })
      response.end()
    } catch {
      // The client disconnected or the download failed. The client will resume with a range request.
      response.destroy()
    } finally {
      idle.stop()
    }
  }

  /** Sends the bytes available from offset `at`, or waits briefly if there are none. Returns the next offset. */
  async #sendAvailable(fetch: Fetch, { at, response, onSent }: SendCursor): Promise<number> {
    const { path, end } = await this.#statDownload(fetch)
    // The partial file may have been renamed to its final name since the stat.
    const file = end > at ? await open(path).catch(ignoreMissing) : undefined
    if (file) {
      await using _closed = file
      await sendFile(file, { start: at, end }, response, { onSent })
      return end
    }
    if (fetch.state === 'failed') {
      throw new DownloadError('DownloadFailed', `failed to download blob ${fetch.digest}`)
    }
    await delay(POLL_MS)
    return at
  }

  async #statDownload({ digest, size }: Fetch): Promise<{ path: string; end: number }> {
    const path = this.#options.blobs.path(digest)
    if ((await this.#options.blobs.size(digest)) !== undefined) return { path, end: size }
    const partial = `${path}.partial`
    const found = await stat(partial).catch(() => undefined)
    return { path: partial, end: Math.min(size, found?.size ?? 0) }
  }

  /** Removes abandoned partial downloads of blobs that are no longer referenced. */
  async dropPartials(): Promise<void> {
    const retained = this.getRetained()
    for (const name of await readdir(this.#dir)) {
      const digest = `sha256:${name.slice(0, 64)}`
      if (!name.endsWith('.partial') || retained.has(digest) || this.#fetches.has(digest)) continue
      await rm(join(this.#dir, name), { force: true })
    }
  }
}
