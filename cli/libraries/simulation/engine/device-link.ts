// Times a virtual device's transfers, and counts their bytes for the results and for the device's allowance.
import type { ResolvedLink } from '#crds/device-profile/link.ts'
import type { Work } from '#edge-agent/trainer/participant/assignments.ts'
import type { NodeLedger } from '#hub/fleet/node-ledger.ts'
import { getTransferEnd, type OutageSchedule } from '../fleet/speeds-and-outages.ts'
import { planDownload } from './download.ts'

export interface Traffic {
  sentBytes: number
  fetchedBytes: number
  /** Number of training jobs that were canceled or that finished too late to be aggregated, unless cut off. */
  dropped: number
}

export interface LinkParts {
  readonly name: string
  readonly link: ResolvedLink
  readonly absences: OutageSchedule
}

interface LinkContext {
  readonly eventQueue: { now(): number }
  readonly traffic: Traffic
  readonly ledger: Pick<NodeLedger, 'addBytes'>
}

interface Transfer {
  readonly bytes: number
  readonly startMs: number
  readonly endMs: number
}

/** A download and an upload together make the round trips that an estimate assumes. */
const ROUND_TRIPS = 5

export class DeviceLink {
  readonly #parts: LinkParts
  readonly #context: LinkContext
  #cached: ReadonlySet<string> = new Set()
  #download: (Transfer & { readonly cachedBefore: ReadonlySet<string> }) | undefined
  #upload: Transfer | undefined

  constructor(parts: LinkParts, context: LinkContext) {
    this.#parts = parts
    this.#context = context
  }

  /** Returns the time at which the device has all that the work needs. */
  download(work: Work): number {
    const { bytes, cached } = planDownload(work, this.#cached)
    this.finishDownload()
    this.#download = {
      ...this.#begin(bytes, this.#parts.link.downBytesPerSecond),
      cachedBefore: this.#cached,
    }
    this.#upload = undefined
    this.#cached = cached
    this.#context.traffic.fetchedBytes += bytes
    return this.#download.endMs
  }

  finishDownload(): void {
    this.#context.ledger.addBytes(this.#parts.name, this.#download?.bytes ?? 0)
    this.#download = undefined
  }

  /** Returns the time at which to call `finishUpload`. */
  startUpload(bytes: number): number {
    this.#upload = this.#begin(bytes, this.#parts.link.upBytesPerSecond)
    return this.#upload.endMs
  }

  finishUpload(): void {
    this.#countSent(this.#upload?.bytes ?? 0)
  }

  /** Counts only what has been transferred so far. A partial download is of no use later. */
  interrupt(): void {
    const download = this.#download
    if (download && this.#context.eventQueue.now() < download.endMs) {
      const bytes = this.#countSoFar(download)
      this.#context.traffic.fetchedBytes -= download.bytes - bytes
      this.#cached = download.cachedBefore
      this.#download = { ...download, bytes }
    }
    this.finishDownload()
    if (this.#upload) this.#countSent(this.#countSoFar(this.#upload))
  }

  #begin(bytes: number, bytesPerSecond: number): Transfer {
    const { link, absences } = this.#parts
    const startMs = this.#context.eventQueue.now()
    const seconds = bytes / bytesPerSecond + ROUND_TRIPS * link.latencySeconds
    return { bytes, startMs, endMs: getTransferEnd(startMs, seconds * 1000, absences) }
  }

  #countSoFar({ bytes, startMs, endMs }: Transfer): number {
    const nowMs = this.#context.eventQueue.now()
    return nowMs >= endMs ? bytes : Math.floor((bytes * (nowMs - startMs)) / (endMs - startMs))
  }

  #countSent(bytes: number): void {
    this.#context.traffic.sentBytes += bytes
    this.#context.ledger.addBytes(this.#parts.name, bytes)
    this.#upload = undefined
  }
}
