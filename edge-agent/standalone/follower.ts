// Keeps the server on the version that a source offers. No failure ends the loop or affects the served version.
import { type BlobReference, DownloadError } from '#federation/wire/blob-files.ts'
import { backoffMs } from '#util/backoff.ts'
import { getErrorMessage } from '#util/errors.ts'
import { isDiskUnusable } from '#util/files/disk-errors.ts'
import { sleep, sleepUnlessAborted } from '#util/sleep.ts'

import type { ServerContext } from '../model-server/install/shadow-models.ts'
import { toRejection } from '../model-server/store/rejections.ts'
import type { ModelName } from '../model-server/store/verify.ts'
import type { DesiredState } from '../model-server/sync-protocol.ts'
import { syncOnce } from '../model-server/sync-server.ts'
import { download, pruneDownloads } from './downloads.ts'
import { type Offer, OfferRejectedError, type Source } from './source.ts'
import type { Failure, Status } from './status.ts'
import { ANY_CONVERSIONS } from '../model-server/store/serving-settings.ts'

export interface FollowerOptions {
  readonly source: Source
  readonly model: ModelName
  readonly threads: number
  readonly intervalMs: number
  readonly status: Status
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly signal: AbortSignal
}

/** The first retry is early, because the network often comes up just after the service. */
const FIRST_RETRY_MS = 2_000
const MAX_RETRY_INTERVALS = 5
const TRANSIENT = ['DownloadFailed', 'LoadInterrupted', 'DiskUnusable']
/** Trying a rejected version again takes CPU time and memory from the requests, and rarely helps. */
const REJECTED_BACKOFF = { initialMs: 10_000, maximumMs: 3_600_000 }

export class Follower {
  readonly #context: ServerContext
  readonly #options: FollowerOptions
  #offer: Offer | undefined
  #failedChecks = 0
  #failedInstalls = 0
  /** On the monotonic clock. */
  #installAtMs = 0

  constructor(context: ServerContext, options: FollowerOptions) {
    this.#context = context
    this.#options = options
  }

  /** Rejects when the signal aborts. */
  async run(): Promise<never> {
    const { source, signal } = this.#options
    if (source.lastOffer) this.#adopt(source.lastOffer)
    for (;;) {
      await this.#check()
      const offer = performance.now() >= this.#installAtMs ? this.#offer : undefined
      // After each download the source is checked again, so that a version withdrawn meanwhile is not activated.
      if (offer && (await this.#advance(offer)) === 'downloaded') continue
      await sleep(this.#getWaitMs(), signal)
    }
  }

  async #check(): Promise<void> {
    const { source, status, signal } = this.#options
    try {
      const offer = await source.check(signal)
      this.#context.silence.recordContact(0)
      this.#failedChecks = 0
      status.recordSuccess('check')
      if (offer.revision !== this.#offer?.revision) this.#adopt(offer)
    } catch (error) {
      signal.throwIfAborted()
      this.#failedChecks += 1
      status.recordFailure('check', toFailure(error, 'SourceUnavailable'))
    }
  }

  #adopt(offer: Offer): void {
    this.#offer = offer
    this.#failedInstalls = 0
    this.#installAtMs = 0
    this.#options.status.recordOffer(offer)
  }

  /** Installs the version, or downloads the next file that it needs. */
  async #advance(offer: Offer): Promise<'downloaded' | 'settled'> {
    const { downloadFolder, log } = this.#context
    const { status, signal } = this.#options
    try {
      await pruneDownloads(downloadFolder, [offer.manifest, offer.model])
      const { complete, missing } = await this.#sync(offer, [])
      if (complete) {
        this.#failedInstalls = 0
        status.recordSuccess('install')
        await pruneDownloads(downloadFolder, [])
        return 'settled'
      }
      const [blob] = missing
      const failure = blob && (await this.#download(offer, blob))
      if (blob && !failure) return 'downloaded'
      // The installer reports the failure to clients that ask for a model that has no version yet.
      if (blob && failure) await this.#sync(offer, [{ digest: blob.digest, ...failure }])
      this.#postpone(offer, failure ?? this.#readRejection())
    } catch (error) {
      signal.throwIfAborted()
      const { reason, message } = toRejection(error)
      log.error({ version: offer.version, reason, detail: message }, 'failed to install the version')
      this.#postpone(offer, { reason, message })
    }
    return 'settled'
  }

  async #sync({ version, manifest, mayDowngrade }: Offer, failures: DesiredState['failures']) {
    const { model, threads, signal } = this.#options
    const models = [{ ...model, version, manifest, mayDowngrade, threads, conversions: ANY_CONVERSIONS }]
    return await syncOnce(this.#context, { models, failures }, signal)
  }

  /** Keeps checking the source, so that a slow download cannot delay a rollback. */
  async #download(offer: Offer, blob: BlobReference): Promise<Failure | undefined> {
    const { signal } = this.#options
    const over = new AbortController()
    const stop = (): void => over.abort()
    signal.addEventListener('abort', stop)
    const transfer = download(this.#context.downloadFolder, { offer, blob }, over.signal)
      .then(
        () => undefined,
        (error: unknown) => toFailure(error, 'DownloadFailed'),
      )
      .finally(stop)
    try {
      while (this.#offer === offer) {
        await sleepUnlessAborted(this.#getWaitMs(), over.signal)
        signal.throwIfAborted()
        if (over.signal.aborted) return await transfer
        await this.#check()
      }
      return undefined
    } finally {
      signal.removeEventListener('abort', stop)
      stop()
      await transfer
    }
  }

  #readRejection(): Failure {
    const [served] = this.#context.catalog.report()
    return { reason: served?.failureReason ?? 'InternalError', message: served?.failureMessage ?? '' }
  }

  #postpone(offer: Offer, failure: Failure): void {
    const { status, random } = this.#options
    status.recordFailure('install', failure)
    if (offer !== this.#offer) return
    const steps = TRANSIENT.includes(failure.reason) ? this.#getRetrySteps() : REJECTED_BACKOFF
    this.#installAtMs = performance.now() + backoffMs(steps, this.#failedInstalls, random())
    this.#failedInstalls += 1
  }

  /** The jitter spreads out devices that started together, as after a power cut. */
  #getWaitMs(): number {
    const { intervalMs, random } = this.#options
    const checkMs =
      this.#failedChecks > 0
        ? backoffMs(this.#getRetrySteps(), this.#failedChecks - 1, random())
        : intervalMs * (0.75 + random() / 2)
    const installMs = Math.ceil(this.#installAtMs - performance.now())
    return installMs > 0 ? Math.min(checkMs, installMs) : checkMs
  }

  #getRetrySteps() {
    const { intervalMs } = this.#options
    return { initialMs: Math.min(FIRST_RETRY_MS, intervalMs), maximumMs: MAX_RETRY_INTERVALS * intervalMs }
  }
}

function toFailure(error: unknown, otherwise: string): Failure {
  const message = getErrorMessage(error)
  if (error instanceof OfferRejectedError || error instanceof DownloadError)
    return { reason: error.reason, message }
  return { reason: isDiskUnusable(error) ? 'DiskUnusable' : otherwise, message }
}
