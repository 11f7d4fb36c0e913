// Follows the hub's desired state over one long-lived stream. The latest state wins, and an incomplete install is
// retried with backoff. Loaded versions and power are reported when they change, and at least every 2 minutes.
import type { Logger } from 'pino'

import { SerialQueue } from '#util/serial-queue.ts'
import { Backoff } from '#util/backoff.ts'
import { tryCall } from '#util/attempt.ts'
import { memoizeText } from '#util/memoize.ts'
import { isRoot, parseCertificates } from '#util/pem.ts'
import { sleep } from '#util/sleep.ts'
import { isOlderRelease } from '#federation/releases.ts'
import { createHubClient } from '#federation/wire/channel.ts'
import { certificateId, type HubEndpoint } from '#federation/wire/endpoint.ts'
import {
  type AgentReport,
  type DesiredModel,
  type DesiredModels,
  DistributionClient,
  type ServedModel,
  type Trust,
} from '#federation/wire/generated/tributary.ts'
import { keepStreamOpen } from '#federation/wire/stream.ts'

import type { InstallTarget } from '../model-server/install/install-version.ts'
import type { VersionGuard } from '../model-server/install/version-guard.ts'
import { isObjectName } from '../model-server/store/store.ts'
import { CountThrottle } from './count-throttle.ts'
import type { PowerMonitor } from './power-monitor.ts'
import { advanceWindow } from '../model-server/install/activation-rules.ts'
import { modelKey } from '../model-server/store/verify.ts'
import type { VersionUploads } from './version-uploads.ts'

/** This interval can be long, because the hub keeps the last report while the stream is open. */
const REPORT_INTERVAL_MS = 120_000
const POLL_INTERVAL_MS = 5_000
/** Resync this often even after a complete install: a restarted server may be serving an older version. */
const RESYNC_INTERVAL_MS = 30_000
const RETRY_BACKOFF = { initialMs: 2_000, maximumMs: 300_000 }

/** The fetcher's interface to the server, which may run in a separate process. */
export interface ModelServer {
  /** Resolves to true if every version from `desired()` is active or staged. Rejects on abort. */
  readonly install: (desired: () => readonly InstallTarget[], signal: AbortSignal) => Promise<boolean>
  /** Returns the loaded models. `hubSeenSecondsAgo` is undefined before the first contact with the hub. */
  readonly report: (hubSeenSecondsAgo: number | undefined) => Promise<readonly ServedModel[]>
  /** The keys as of the last report. */
  readonly getKeys?: () => Omit<Trust, 'authorities'> | undefined
  /** The server's release as of the last report, if it runs in another process. */
  readonly getRelease?: () => string | undefined
}

export interface HubFollowerOptions {
  readonly hub: HubEndpoint
  readonly node: ModelServer
  /** If absent, this node cannot upload versions for hub recovery. */
  readonly uploads?: Pick<VersionUploads, 'listEnvelopes' | 'onStreamOpened' | 'handle'>
  readonly power?: Pick<PowerMonitor, 'get'>
  readonly guard?: Pick<VersionGuard, 'changed'> | undefined
  readonly softwareVersion: string
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly signal: AbortSignal
  /** Overridden in tests; defaults to a real stream to the hub. */
  readonly keepOpen?: typeof keepStreamOpen
}

interface SyncTarget {
  /** The serialized desired state. It omits activation windows, because their times differ in every message. */
  readonly text: string
  desired: readonly InstallTarget[]
  /** Monotonic time at which the state was received. */
  receivedMs: number
  readonly cancel: AbortController
  readonly backoff: Backoff
  isBeingInstalled: boolean
}

const listAuthorities = memoizeText(
  (pem) => tryCall(() => parseCertificates(pem).filter(isRoot).map(certificateId)) ?? [],
)

export class HubFollower {
  readonly #options: HubFollowerOptions
  #send: (report: AgentReport) => void = () => {}
  /** The last report sent on this stream. Cleared periodically to force a resend. */
  #reported = ''
  /** The versions that were loaded the last time that this stream carried the list of stored versions. */
  #listedFor: string | undefined
  #pollsStarted = 0
  #lastCompletedPoll = 0
  #current: SyncTarget | undefined
  readonly #passes = new SerialQueue()
  readonly #counts: CountThrottle
  /** True once the hub has sent a message on the open stream. */
  #isConnected = false
  #lastContactMs: number | undefined

  constructor(options: HubFollowerOptions) {
    this.#options = options
    this.#counts = new CountThrottle(options.random)
  }

  /** Rejects only when the signal aborts, with the signal's reason. */
  async run(): Promise<never> {
    const { hub, log, random, signal, keepOpen = keepStreamOpen } = this.#options
    const pollTimer = setInterval(() => this.#report(), POLL_INTERVAL_MS)
    const resendTimer = setInterval(() => (this.#reported = ''), REPORT_INTERVAL_MS)
    try {
      return await keepOpen<AgentReport, DesiredModels>({
        open: () => {
          const client = createHubClient(DistributionClient, hub)
          return { call: client.follow(), close: () => client.close() }
        },
        onOpen: (send) => {
          this.#send = send
          this.#reported = ''
          this.#listedFor = undefined
          this.#options.uploads?.onStreamOpened()
          this.#report()
        },
        onMessage: ({ models, upload }) => {
          this.#isConnected = true
          this.#options.uploads?.handle(upload)
          this.#setDesiredState(models)
        },
        onRetry: (error, waitMs) => {
          this.#isConnected = false
          log.warn({ error: error.message, waitMs }, 'hub stream failed; retrying')
        },
        random,
        signal,
      })
    } finally {
      clearInterval(pollTimer)
      clearInterval(resendTimer)
      this.#current?.cancel.abort(signal.reason)
      await this.#passes.idle()
    }
  }

  #report(): void {
    this.#poll().catch((error: unknown) => {
      this.#options.log.error({ error: String(error) }, 'failed to poll loaded models')
    })
  }

  /** Polls may complete out of order; stale results are dropped. */
  async #poll(): Promise<void> {
    const { node } = this.#options
    const poll = ++this.#pollsStarted
    const served = await node.report(this.#getSecondsSinceContact())
    const trust = this.#getTrust()
    const versions = served.map((model) => `${modelKey(model)} ${model.version} ${model.digest}`)
    // A new signature changes the stored manifests too.
    const loaded = [...versions, ...trust.signers].join()
    const envelopes = loaded === this.#listedFor ? undefined : await this.#listEnvelopes()
    const power = await this.#options.power?.get()
    if (poll < this.#lastCompletedPoll) return
    this.#lastCompletedPoll = poll
    const models = this.#counts.apply(served, this.#isMeasuring())
    const softwareVersion = this.#getRelease()
    const report = JSON.stringify([models, power, trust, softwareVersion])
    // A new stream opened during this poll. Its first report must list the stored versions, so let the new stream's
    // poll send that report.
    if (!envelopes && this.#options.uploads && loaded !== this.#listedFor) return
    if (report === this.#reported && !envelopes) return
    this.#reported = report
    this.#listedFor = loaded
    this.#send({
      softwareVersion,
      models,
      trust,
      ...(power && { power }),
      ...(envelopes && { stored: { envelopes } }),
    })
  }

  /** The fetcher and the server are upgraded separately, and the older one limits what the node understands. */
  #getRelease(): string {
    const { softwareVersion: own, node } = this.#options
    const server = node.getRelease?.() ?? own
    return isOlderRelease(server, own) ? server : own
  }

  #getTrust(): Trust {
    const { hub, node } = this.#options
    return { authorities: listAuthorities(hub.authority), signingKeys: [], signers: [], ...node.getKeys?.() }
  }

  #getSecondsSinceContact(): number | undefined {
    // An open stream counts as contact with the hub.
    if (this.#isConnected) this.#lastContactMs = performance.now()
    return this.#lastContactMs === undefined ? undefined : (performance.now() - this.#lastContactMs) / 1000
  }

  #isMeasuring(): boolean {
    return this.#current?.desired.some(({ rules }) => rules?.candidate) ?? false
  }

  async #listEnvelopes(): Promise<Buffer[] | undefined> {
    const { uploads, log } = this.#options
    return await uploads?.listEnvelopes().catch((error: unknown) => {
      log.warn({ error: String(error) }, 'failed to list the stored versions')
      return []
    })
  }

  /**
   * Aborts the running install only if the desired state has changed. The hub resends the state on every reconnect. If
   * each resend aborted the install, an install over a flaky link would never finish.
   */
  #setDesiredState(models: readonly DesiredModel[]): void {
    const { log, random, signal } = this.#options
    const text = JSON.stringify(models, (key, value: unknown) => (key === 'window' ? undefined : value))
    const desired = models.flatMap((model) => toInstallTargets(model, log))
    const receivedMs = performance.now()
    if (this.#current?.isBeingInstalled && this.#current.text === text) {
      this.#current.backoff.reset()
      Object.assign(this.#current, { desired, receivedMs })
      return
    }
    this.#current?.cancel.abort(new Error('the desired state changed'))
    const backoff = new Backoff(random, RETRY_BACKOFF)
    const cancel = new AbortController()
    const target: SyncTarget = { text, desired, receivedMs, cancel, backoff, isBeingInstalled: false }
    this.#current = target
    log.info(
      { models: desired.map(({ namespace, name, version }) => `${namespace}/${name} ${version}`) },
      'received desired state',
    )
    this.#passes.add(
      async () => await this.#syncLoop(target, AbortSignal.any([target.cancel.signal, signal])),
    )
  }

  /** Resolves when the signal is aborted. */
  async #syncLoop(target: SyncTarget, signal: AbortSignal): Promise<void> {
    const { node, guard, log } = this.#options
    const { backoff } = target
    while (!signal.aborted) {
      const changed = guard?.changed
      target.isBeingInstalled = true
      const complete = await node
        .install(() => withCurrentWindows(target), signal)
        .catch((error: unknown) => {
          if (!signal.aborted) log.error({ error: String(error) }, 'failed to install models')
          return false
        })
      target.isBeingInstalled = false
      this.#report()
      if (complete) backoff.reset()
      const wake = changed ? AbortSignal.any([signal, changed]) : signal
      await sleep(complete ? RESYNC_INTERVAL_MS : backoff.next(), wake).catch(() => {})
    }
  }
}

function withCurrentWindows({ desired, receivedMs }: SyncTarget): InstallTarget[] {
  const seconds = (performance.now() - receivedMs) / 1000
  return desired.map((model) => {
    const { rules } = model
    if (!rules?.window) return model
    return { ...model, rules: { ...rules, window: advanceWindow(rules.window, seconds) } }
  })
}

/** Skips a model whose name is unsafe as a directory name. A model without a manifest is rejected at download. */
function toInstallTargets(model: DesiredModel, log: Logger): InstallTarget[] {
  const { namespace, name, manifest = { digest: '', size: 0 } } = model
  if (isObjectName(namespace) && isObjectName(name)) return [{ ...model, manifest }]
  log.error({ namespace, name }, 'ignoring desired model: its name is not a valid Kubernetes object name')
  return []
}
