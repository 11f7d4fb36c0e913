// Follows what the hub wants on this node: one stream for ever, the newest wish wins, a pass that fell short is tried
// again with back-off, and what is loaded is reported as soon as it is seen to change, at the latest every 2 min.
import type { Logger } from 'pino'

import { SerialQueue } from '#federation/serial-queue.ts'
import { Backoff, sleep } from '#federation/wire/backoff.ts'
import { createHubClient } from '#federation/wire/channel.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import {
  type AgentReport,
  type DesiredModel,
  type DesiredModels,
  DistributionClient,
  type ServedModel,
} from '#federation/wire/generated/tributary.ts'
import { keepStreamOpen } from '#federation/wire/stream.ts'

import type { WantedModel } from './installation.ts'
import { isObjectName } from './model-store.ts'
import { SteadyCounts } from './steady-counts.ts'
import { windowAfter } from './switch-rules.ts'
import { keyOf } from './verify.ts'
import type { VersionUploads } from './version-uploads.ts'

/** Seldom: the hub keeps what it was told for as long as the stream lasts. */
const REPORT_INTERVAL_MS = 120_000
const LOOK_INTERVAL_MS = 5_000
/** A process that was started again may serve an older version than it did when everything was loaded. */
const STEADY_INTERVAL_MS = 30_000
const RETRY_BACKOFF = { initialMs: 2_000, maximumMs: 300_000 }

/** The models that this node serves, whichever process does it. */
export interface NodeModels {
  /**
   * Resolves with whether everything wanted is loaded, or was tried and waits. Rejects with the signal's reason.
   * @param wanted at the moment of the call
   */
  readonly install: (wanted: () => readonly WantedModel[], signal: AbortSignal) => Promise<boolean>
  /** What is loaded at this moment. @param heardSecondsAgo when the hub was heard last; undefined before the first time */
  readonly report: (heardSecondsAgo: number | undefined) => Promise<readonly ServedModel[]>
}

export interface FollowerOptions {
  readonly hub: HubEndpoint
  readonly node: NodeModels
  /** Absent: this node cannot give versions back to the hub. */
  readonly uploads?: Pick<VersionUploads, 'listEnvelopes' | 'onStreamOpened' | 'handle'>
  readonly softwareVersion: string
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly signal: AbortSignal
  /** By default a stream to the hub. */
  readonly keepOpen?: typeof keepStreamOpen
}

interface Wish {
  /** What is wanted, without the times of windows: those are other ones each time that the hub says it. */
  readonly text: string
  wanted: readonly WantedModel[]
  /** When the hub said it, on a clock that does not jump. */
  heardMs: number
  readonly ending: AbortController
  readonly backoff: Backoff
  isBeingInstalled: boolean
}

export class Follower {
  readonly #options: FollowerOptions
  #send: (report: AgentReport) => void = () => {}
  /** What the stream was told last, and lately. */
  #reported = ''
  /** The loaded versions when this stream was last sent the stored ones. */
  #listedFor: string | undefined
  #looks = 0
  /** The latest look that has ended. */
  #seen = 0
  #current: Wish | undefined
  readonly #passes = new SerialQueue()
  readonly #counts: SteadyCounts
  /** A stream is open on which the hub has said something. */
  #isHeard = false
  #heardMs: number | undefined

  constructor(options: FollowerOptions) {
    this.#options = options
    this.#counts = new SteadyCounts(options.random)
  }

  /** Rejects with the signal's reason, and never otherwise. */
  async run(): Promise<never> {
    const { hub, log, random, signal, keepOpen = keepStreamOpen } = this.#options
    const looking = setInterval(() => this.#report(), LOOK_INTERVAL_MS)
    const reporting = setInterval(() => (this.#reported = ''), REPORT_INTERVAL_MS)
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
          this.#isHeard = true
          this.#options.uploads?.handle(upload)
          this.#want(models)
        },
        onRetry: (error, waitMs) => {
          this.#isHeard = false
          log.warn({ error: error.message, waitMs }, 'stream to the hub: trying again')
        },
        random,
        signal,
      })
    } finally {
      clearInterval(looking)
      clearInterval(reporting)
      this.#current?.ending.abort(signal.reason)
      await this.#passes.idle()
    }
  }

  #report(): void {
    this.#look().catch((error: unknown) => {
      this.#options.log.error({ error: String(error) }, 'looking at what is loaded failed')
    })
  }

  /** The latest look counts, in whatever order they end. */
  async #look(): Promise<void> {
    const { softwareVersion, node } = this.#options
    const look = ++this.#looks
    // An open stream is one whose other end answers.
    if (this.#isHeard) this.#heardMs = performance.now()
    const served = await node.report(
      this.#heardMs === undefined ? undefined : (performance.now() - this.#heardMs) / 1000,
    )
    const loaded = served.map((model) => `${keyOf(model)} ${model.version} ${model.digest}`).join()
    const envelopes = loaded === this.#listedFor ? undefined : await this.#listEnvelopes()
    if (look < this.#seen) return
    this.#seen = look
    const isMeasuring = this.#current?.wanted.some(({ rules }) => rules?.candidate) ?? false
    const models = this.#counts.in(served, isMeasuring)
    const report = JSON.stringify(models)
    // A stream that opened during this look needs the stored versions in its first report; its own look sends them.
    if (!envelopes && this.#options.uploads && loaded !== this.#listedFor) return
    if (report === this.#reported && !envelopes) return
    this.#reported = report
    this.#listedFor = loaded
    this.#send({ softwareVersion, models, ...(envelopes && { stored: { envelopes } }) })
  }

  async #listEnvelopes(): Promise<Buffer[] | undefined> {
    const { uploads, log } = this.#options
    return await uploads?.listEnvelopes().catch((error: unknown) => {
      log.warn({ error: String(error) }, 'failed to list the stored versions')
      return []
    })
  }

  /**
   * A newer wish ends the passes of the one before. The hub says the same one again on each new stream: where the link breaks more often
   * than a model takes to load, the pass that is under way must go on.
   */
  #want(models: readonly DesiredModel[]): void {
    const { log, random, signal } = this.#options
    const text = JSON.stringify(models, (key, value: unknown) => (key === 'window' ? undefined : value))
    const wanted = models.flatMap((model) => asWanted(model, log))
    const heardMs = performance.now()
    if (this.#current?.isBeingInstalled && this.#current.text === text) {
      this.#current.backoff.reset()
      Object.assign(this.#current, { wanted, heardMs })
      return
    }
    this.#current?.ending.abort(new Error('the hub wants something newer'))
    const backoff = new Backoff(random, RETRY_BACKOFF)
    const ending = new AbortController()
    const wish: Wish = { text, wanted, heardMs, ending, backoff, isBeingInstalled: false }
    this.#current = wish
    log.info(
      { models: wanted.map(({ namespace, name, version }) => `${namespace}/${name} ${version}`) },
      'wanted',
    )
    this.#passes.add(async () => await this.#follow(wish, AbortSignal.any([wish.ending.signal, signal])))
  }

  /** Resolves when the signal is aborted. */
  async #follow(wish: Wish, signal: AbortSignal): Promise<void> {
    const { node, log } = this.#options
    const { backoff } = wish
    while (!signal.aborted) {
      wish.isBeingInstalled = true
      const complete = await node
        .install(() => atThisMoment(wish), signal)
        .catch((error: unknown) => {
          if (!signal.aborted) log.error({ error: String(error) }, 'installing models failed')
          return false
        })
      wish.isBeingInstalled = false
      this.#report()
      if (complete) backoff.reset()
      await sleep(complete ? STEADY_INTERVAL_MS : backoff.next(), signal).catch(() => {})
    }
  }
}

function atThisMoment({ wanted, heardMs }: Wish): WantedModel[] {
  const seconds = (performance.now() - heardMs) / 1000
  return wanted.map((model) => {
    const { rules } = model
    if (!rules?.window) return model
    return { ...model, rules: { ...rules, window: windowAfter(rules.window, seconds) } }
  })
}

/** A model whose name could not be a folder's is left out; one without a manifest is refused when it is fetched. */
function asWanted(model: DesiredModel, log: Logger): WantedModel[] {
  const { namespace, name, manifest = { digest: '', size: 0 } } = model
  if (isObjectName(namespace) && isObjectName(name)) return [{ ...model, manifest }]
  log.error({ namespace, name }, 'the hub wants a model whose name is not a Kubernetes object name')
  return []
}
