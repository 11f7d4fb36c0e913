// Downloads and verifies model blobs, and resumes partial downloads. Tries the mirror (an edge controller) first, so
// that a model crosses a zone's uplink only once. After a timeout, falls back to the hub.
import type { Logger } from 'pino'

import { downloadBlob } from '#federation/wire/transfer/download.ts'
import { type HubEndpoint, controllerEndpoint } from '#federation/wire/endpoint.ts'
import type { Parent } from '#federation/wire/generated/tributary.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { MIN_BYTES_PER_SECOND } from '#federation/wire/transfer/pacer.ts'
import { type BlobReference, DownloadError } from '#federation/wire/blob-files.ts'
import { getErrorMessage } from '#util/errors.ts'

/** Few retries per download, because the whole sync is retried later. */
const HUB_ATTEMPTS = 3
/** Wait long: the mirror may be on a slow uplink, and a fallback would send the blob over that uplink again. */
export const MIRROR_TIMEOUTS: MirrorTimeouts = {
  baseMs: 60_000,
  bytesPerSecond: 16 * 1024,
  pauseMs: 120_000,
}
/** These timeouts end a transfer from a server that only trickles bytes. The next sync resumes the download. */
const HUB_TIMEOUTS = { baseMs: 600_000, bytesPerSecond: MIN_BYTES_PER_SECOND }
/** Limit on cached mirror connections. This node may get models from several campaigns' edge controllers. */
const MAX_MIRRORS = 8
/** Limit on consecutive attempts that make no progress. The total backoff delay stays below `baseMs`. */
const MIRROR_ATTEMPTS = 6

export interface MirrorTimeouts {
  readonly baseMs: number
  /** Minimum transfer rate: the timeout is `baseMs` plus the blob's transfer time at this rate. */
  readonly bytesPerSecond: number
  /** How long a mirror is skipped after a failure. */
  readonly pauseMs: number
}

export interface BlobSourceOptions {
  readonly hub: HubEndpoint
  readonly connect: (endpoint: HubEndpoint) => HubHttp
  readonly folder: string
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
  /** Monotonic clock, in milliseconds. */
  readonly now: () => number
  readonly mirrorTimeouts?: MirrorTimeouts
  readonly hubTimeouts?: Omit<MirrorTimeouts, 'pauseMs'>
}

/** The caller must call destroy(). */
export function createBlobSource(
  agent: Pick<BlobSourceOptions, 'hub' | 'log' | 'random'>,
  folder: string,
): BlobSource {
  const { hub, log, random } = agent
  const connect = (endpoint: HubEndpoint) => new HubHttp(endpoint)
  return new BlobSource({ hub, connect, folder, log, random, now: () => performance.now() })
}

interface Mirror {
  readonly http: HubHttp
  notBeforeMs: number
}

/** The caller must call destroy(). */
export class BlobSource {
  readonly #options: BlobSourceOptions
  readonly #hub: HubHttp
  /** Least recently used first. */
  readonly #mirrors = new Map<string, Mirror>()

  constructor(options: BlobSourceOptions) {
    this.#options = options
    this.#hub = options.connect(options.hub)
  }

  /** Returns the path of the verified file. Must not be called concurrently for the same blob. */
  async fetch(blob: BlobReference, mirror: Parent | undefined, signal: AbortSignal): Promise<string> {
    const connection = mirror && this.#connectTo(mirror)
    if (connection && connection.notBeforeMs <= this.#options.now()) {
      const path = await this.#fetchFromMirror(blob, connection, signal)
      if (path !== undefined) return path
    }
    return await this.#fetchFromHub(blob, signal)
  }

  destroy(): void {
    this.#hub.destroy()
    for (const { http } of this.#mirrors.values()) http.destroy()
  }

  async #fetchFromHub(blob: BlobReference, signal: AbortSignal): Promise<string> {
    const { folder, random, log, hubTimeouts = HUB_TIMEOUTS } = this.#options
    const deadline = createDeadline(blob, hubTimeouts)
    try {
      return await downloadBlob(blob, folder, {
        http: this.#hub,
        signal: AbortSignal.any([signal, deadline]),
        random,
        maxStalledAttempts: HUB_ATTEMPTS,
        onRetry: (error, waitMs) =>
          log.warn({ error: error.message, waitMs }, 'blob download failed; retrying'),
      })
    } catch (error) {
      signal.throwIfAborted()
      if (!deadline.aborted) throw error
      const slow = `slower than ${hubTimeouts.bytesPerSecond} bytes per second`
      throw new Error(`download of blob ${blob.digest} is ${slow}; the next attempt resumes it`, {
        cause: error,
      })
    }
  }

  /** Returns undefined if the caller should fall back to the hub. */
  async #fetchFromMirror(
    blob: BlobReference,
    connection: Mirror,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { folder, random, log, now, mirrorTimeouts = MIRROR_TIMEOUTS } = this.#options
    const deadline = createDeadline(blob, mirrorTimeouts)
    try {
      return await downloadBlob(blob, folder, {
        http: connection.http,
        signal: AbortSignal.any([signal, deadline]),
        random,
        maxStalledAttempts: MIRROR_ATTEMPTS,
      })
    } catch (error) {
      signal.throwIfAborted()
      if (error instanceof DownloadError && error.reason === 'DiskUnusable') throw error
      connection.notBeforeMs = now() + mirrorTimeouts.pauseMs
      const message = getErrorMessage(error)
      log.warn(
        { digest: blob.digest, error: message },
        'download from edge controller failed; falling back to the hub',
      )
      return undefined
    }
  }

  /** Returns undefined if the edge controller's address or certificate is invalid. */
  #connectTo(parent: Parent): Mirror | undefined {
    const { hub, connect, log } = this.#options
    const name = JSON.stringify([parent.address, parent.certificate])
    const cached = this.#mirrors.get(name)
    this.#mirrors.delete(name)
    try {
      const mirror = cached ?? {
        http: connect(controllerEndpoint(parent, hub.readToken)),
        notBeforeMs: 0,
      }
      this.#mirrors.set(name, mirror)
      this.#evictOldest()
      return mirror
    } catch (error) {
      log.error({ tier: parent.tier, error: String(error) }, 'ignoring invalid edge controller endpoint')
      return undefined
    }
  }

  #evictOldest(): void {
    const [oldest] = this.#mirrors
    if (this.#mirrors.size <= MAX_MIRRORS || !oldest) return
    const [name, { http }] = oldest
    http.destroy()
    this.#mirrors.delete(name)
  }
}

function createDeadline(
  { size }: BlobReference,
  { baseMs, bytesPerSecond }: Omit<MirrorTimeouts, 'pauseMs'>,
): AbortSignal {
  return AbortSignal.timeout(Math.ceil(baseMs + (size / bytesPerSecond) * 1000))
}
