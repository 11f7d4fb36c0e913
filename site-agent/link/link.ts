// Keeps the site's stream to the hub open. It gets the operator's documents, and sends the site's report.
import { request } from 'node:https'
import type { Logger } from 'pino'
import { exchange, readProblem } from '#federation/wire/transfer/http.ts'
import { createAgent } from '#federation/wire/transfer/agent.ts'
import { SITE_TRUST_PATH } from '#federation/sites/documents.ts'
import { createHubClient, getErrorReason } from '#federation/wire/channel.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import {
  type SiteCampaign,
  type SiteMessage,
  type SiteUpdate,
  SitesClient,
} from '#federation/wire/generated/tributary.ts'
import { HUB_SERVER_NAME } from '#federation/wire/protocol.ts'
import { keepStreamOpen } from '#federation/wire/stream.ts'
import { Backoff } from '#util/backoff.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readStreamBounded } from '#util/files/bounded.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import type { CenterDocuments } from './documents.ts'

const TIMEOUT_MS = 30_000
/** A site that the hub has not known for this long stops its campaigns' processes. */
const REVOKED_MS = 300_000
const MAX_TRUST_BYTES = 256 * 1024
/** A new site waits here until the center has applied its manifest. */
const BACKOFF = { initialMs: 1_000, maximumMs: 10_000 }

const DOWN = 'the center is down or cannot be reached'

interface LinkOptions {
  readonly hub: HubEndpoint
  readonly documents: CenterDocuments
  readonly log: Logger
  readonly random: () => number
  readonly signal: AbortSignal
}

export class HubLink {
  /** For the owner. */
  connection = 'connecting'
  /** Why the last update was rejected. */
  rejection: unknown
  campaigns: readonly SiteCampaign[] = []
  readonly #options: LinkOptions
  readonly #queue = new SerialQueue()
  #send: (message: SiteMessage) => void = () => undefined
  #report = ''
  #isFetching = false

  constructor(options: LinkOptions) {
    this.#options = options
  }

  report(report: string): void {
    if (report !== this.#report) this.#send({ report })
    this.#report = report
  }

  /** Rejects only on abort. */
  async run(): Promise<never> {
    const { hub, documents, random, signal } = this.#options
    const backoff = new Backoff(random, BACKOFF)
    while (!documents.trust && !(await this.#refreshTrust())) await backoff.wait(signal)
    let opened: ((message: SiteMessage) => void) | undefined
    let unknownSinceMs: number | undefined
    return await keepStreamOpen<SiteMessage, SiteUpdate>({
      open: () => {
        const client = createHubClient(SitesClient, hub)
        return { call: client.attend(), close: () => client.close() }
      },
      onOpen: (send) => {
        // A report that cannot be logged ends the stream, so it waits until the orders have arrived.
        this.#send = () => undefined
        opened = send
      },
      onMessage: (update) => {
        opened?.({ report: this.#report })
        this.#send = opened ?? this.#send
        opened = undefined
        unknownSinceMs = undefined
        this.#setConnection('connected')
        this.#queue.add(() => this.#accept(update))
      },
      onRetry: (error) => {
        if (getErrorReason(error) === 'SiteUnknown') unknownSinceMs ??= performance.now()
        if (performance.now() - (unknownSinceMs ?? Infinity) > REVOKED_MS) this.campaigns = []
        if (getErrorReason(error) !== undefined)
          this.#setConnection(`not connected: ${String(Reflect.get(error, 'details'))}`)
        // The hub has not answered, so it may have a new certificate.
        else if (!this.#isFetching) this.#refreshTrust(error).catch(() => undefined)
      },
      signal,
      random,
      backoff: BACKOFF,
    })
  }

  async #accept({ trust, orders, campaigns }: SiteUpdate): Promise<void> {
    const { documents } = this.#options
    try {
      await documents.acceptTrust(trust)
      documents.acceptOrders(orders)
      this.campaigns = campaigns
      this.rejection = undefined
    } catch (error) {
      this.rejection = error
    }
  }

  /** Never rejects. */
  async #refreshTrust(cause?: Error): Promise<boolean> {
    this.#isFetching = true
    if (this.connection === 'connected') this.#setConnection('reconnecting')
    const [isFresh, problem] = await fetchTrust(this.#options)
      .then((text) => this.#queue.run(() => this.#options.documents.acceptTrust(text)))
      .then(
        () => [true, cause?.message] as const,
        (error: unknown) => [false, getErrorMessage(error)] as const,
      )
    this.#isFetching = false
    if (problem && this.connection !== 'connected') this.#setConnection(`not connected: ${problem}`)
    return isFresh
  }

  #setConnection(connection: string): void {
    if (connection !== this.connection) this.#options.log.info(connection)
    this.connection = connection
  }
}

/** The document is signed and the request has no token, so the server's certificate need not be known yet. */
async function fetchTrust({ hub: { host, port, proxy }, signal: stop }: LinkOptions): Promise<string> {
  const tls = { rejectUnauthorized: false, servername: HUB_SERVER_NAME, ALPNProtocols: ['http/1.1'] }
  const agent = createAgent(tls, proxy && { proxy, timeoutMs: TIMEOUT_MS })
  const timeout = AbortSignal.timeout(TIMEOUT_MS)
  const signal = AbortSignal.any([stop, timeout])
  try {
    const response = await exchange(
      request({ host, port, agent, signal, path: SITE_TRUST_PATH }),
      undefined,
      signal,
    )
    if (response.statusCode === 404)
      throw new Error('the server is no hub, or its release does not support sites')
    if (response.statusCode !== 200) throw new Error((await readProblem(response)).detail)
    return (await readStreamBounded(response, MAX_TRUST_BYTES)).toString()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EPROTO')
      throw new Error(`${host}:${port} does not speak TLS; give the chart's hub.address`, { cause: error })
    if (timeout.aborted)
      throw new Error(`${DOWN}: ${host}:${port} did not answer within ${TIMEOUT_MS / 1000} s`, {
        cause: error,
      })
    throw (error as NodeJS.ErrnoException).syscall === undefined
      ? error
      : new Error(`${DOWN}: ${getErrorMessage(error)}`, { cause: error })
  } finally {
    agent.destroy()
  }
}
