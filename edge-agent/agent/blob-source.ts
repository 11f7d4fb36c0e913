// Where the bytes of published models come from: first from the edge controller that the hub names, so that a model crosses the
// uplink of a zone once, and from the hub when that has not brought them within a bounded time. Whoever brings them, they have
// the announced size and digest or are not taken. What has arrived is not fetched again.
import type { Logger } from 'pino'

import { type BlobReference, DownloadRefused, downloadBlob } from '#federation/wire/download.ts'
import { type HubEndpoint, controllerEndpoint } from '#federation/wire/endpoint.ts'
import type { Parent } from '#federation/wire/generated/tributary.ts'
import { HubHttp } from '#federation/wire/http.ts'
import { LEAST_BYTES_PER_SECOND } from '#federation/wire/pacer.ts'

/** A pass over the models comes again: a single download need not be patient. */
const FRUITLESS_ATTEMPTS = 3
/**
 * How long a mirror may take for a blob: it may have to fetch it first, over a link of which it may take but a share. Whoever is less
 * patient has the zone's uplink carry the blob a second time.
 */
export const MIRROR_PATIENCE: MirrorPatience = {
  baseMs: 60_000,
  bytesPerSecond: 16 * 1024,
  pauseMs: 120_000,
}
/**
 * How long the hub may take. Whoever sends a few bytes now and then would hold a transfer for ever; what has arrived is kept, and the
 * next pass goes on from there.
 */
const HUB_PATIENCE = { baseMs: 600_000, bytesPerSecond: LEAST_BYTES_PER_SECOND }
/** Edge controllers whose connections are kept: those of several campaigns may have models for this node. */
const MAXIMUM_MIRRORS = 8
/** Attempts in a row that bring no byte, with pauses that add up to less than what `baseMs` leaves room for. */
const MIRROR_ATTEMPTS = 6

export interface MirrorPatience {
  readonly baseMs: number
  /** What it must bring beyond that. */
  readonly bytesPerSecond: number
  /** How long a mirror that failed is not asked again. */
  readonly pauseMs: number
}

export interface BlobSourceOptions {
  readonly hub: HubEndpoint
  readonly connect: (endpoint: HubEndpoint) => HubHttp
  readonly folder: string
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
  /** Milliseconds of a clock that does not jump. */
  readonly now: () => number
  readonly patience?: MirrorPatience
  readonly hubPatience?: Omit<MirrorPatience, 'pauseMs'>
}

/** Of an agent. The caller destroys it. */
export function blobSource(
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

/** The caller destroys it. */
export class BlobSource {
  readonly #options: BlobSourceOptions
  readonly #hub: HubHttp
  /** The one that was asked last comes last. */
  readonly #mirrors = new Map<string, Mirror>()

  constructor(options: BlobSourceOptions) {
    this.#options = options
    this.#hub = options.connect(options.hub)
  }

  /** One download of a blob at a time. @returns the path of the verified file */
  async fetch(blob: BlobReference, mirror: Parent | undefined, signal: AbortSignal): Promise<string> {
    const near = mirror && this.#connectTo(mirror)
    if (near && near.notBeforeMs <= this.#options.now()) {
      const path = await this.#fetchNear(blob, near, signal)
      if (path !== undefined) return path
    }
    return await this.#fetchFromHub(blob, signal)
  }

  destroy(): void {
    this.#hub.destroy()
    for (const { http } of this.#mirrors.values()) http.destroy()
  }

  async #fetchFromHub(blob: BlobReference, signal: AbortSignal): Promise<string> {
    const { folder, random, log, hubPatience = HUB_PATIENCE } = this.#options
    const patient = patienceFor(blob, hubPatience)
    try {
      return await downloadBlob(blob, folder, {
        http: this.#hub,
        signal: AbortSignal.any([signal, patient]),
        random,
        maximumFruitlessAttempts: FRUITLESS_ATTEMPTS,
        onRetry: (error, waitMs) =>
          log.warn({ error: error.message, waitMs }, 'fetching a blob: trying again'),
      })
    } catch (error) {
      signal.throwIfAborted()
      if (!patient.aborted) throw error
      const slow = `slower than ${hubPatience.bytesPerSecond} bytes a second`
      throw new Error(`blob ${blob.digest} comes ${slow}; what has arrived is kept for the next try`, {
        cause: error,
      })
    }
  }

  /** Undefined when the hub must be asked. */
  async #fetchNear(blob: BlobReference, near: Mirror, signal: AbortSignal): Promise<string | undefined> {
    const { folder, random, log, now, patience = MIRROR_PATIENCE } = this.#options
    const patient = patienceFor(blob, patience)
    try {
      return await downloadBlob(blob, folder, {
        http: near.http,
        signal: AbortSignal.any([signal, patient]),
        random,
        maximumFruitlessAttempts: MIRROR_ATTEMPTS,
      })
    } catch (error) {
      signal.throwIfAborted()
      if (error instanceof DownloadRefused && error.reason === 'DiskUnusable') throw error
      near.notBeforeMs = now() + patience.pauseMs
      const why = error instanceof Error ? error.message : String(error)
      log.warn(
        { digest: blob.digest, error: why },
        'fetching from the hub what the edge controller did not bring',
      )
      return undefined
    }
  }

  /** Undefined when what was introduced cannot be an edge controller. */
  #connectTo(parent: Parent): Mirror | undefined {
    const { hub, connect, log } = this.#options
    const name = JSON.stringify([parent.address, parent.certificate])
    const known = this.#mirrors.get(name)
    this.#mirrors.delete(name)
    try {
      const mirror = known ?? {
        http: connect(controllerEndpoint(parent, hub.readToken)),
        notBeforeMs: 0,
      }
      this.#mirrors.set(name, mirror)
      this.#forgetOldest()
      return mirror
    } catch (error) {
      log.error(
        { tier: parent.tier, error: String(error) },
        'an edge controller was named that cannot be one',
      )
      return undefined
    }
  }

  #forgetOldest(): void {
    const [oldest] = this.#mirrors
    if (this.#mirrors.size <= MAXIMUM_MIRRORS || !oldest) return
    const [name, { http }] = oldest
    http.destroy()
    this.#mirrors.delete(name)
  }
}

function patienceFor(
  { size }: BlobReference,
  { baseMs, bytesPerSecond }: Omit<MirrorPatience, 'pauseMs'>,
): AbortSignal {
  return AbortSignal.timeout(Math.ceil(baseMs + (size / bytesPerSecond) * 1000))
}
