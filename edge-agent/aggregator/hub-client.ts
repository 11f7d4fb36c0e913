// The edge controller's hub client: one gRPC stream for plans and reports, and HTTP requests for blobs and sums.
import type { Logger } from 'pino'

import type { BackoffOptions } from '#util/backoff.ts'
import { createHubClient, getErrorReason } from '#federation/wire/channel.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import {
  AggregationClient,
  type AggregatorHello,
  type AggregatorMessage,
  type IntermediateOffer,
  type OfferAnswer,
  type TierAssignment,
  type TierPlan,
} from '#federation/wire/generated/tributary.ts'
import { HubHttp, type HubRequest } from '#federation/wire/transfer/http.ts'
import { EPOCH_FENCED } from '#federation/wire/protocol.ts'
import { Pacer } from '#federation/wire/transfer/pacer.ts'
import { keepStreamOpen, type Send } from '#federation/wire/stream.ts'

import type { Hub } from './delivery.ts'

export interface HubClientOptions {
  readonly hub: HubEndpoint
  /** Rate limit; unlimited if undefined. All uploads share one limit, and each download has its own. */
  readonly bytesPerSecond?: number | undefined
  /** Replaces `bytesPerSecond` for downloads. */
  readonly downloadBytesPerSecond?: number | undefined
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly backoff?: BackoffOptions | undefined
  readonly signal: AbortSignal
}

export interface StreamListener {
  readonly hello: AggregatorHello
  /** Called with the send function of each newly opened stream. */
  readonly attachStream: (send: Send<AggregatorMessage>) => void
  readonly detachStream?: () => void
  readonly receive: (plan: TierPlan) => void
  readonly onFenced: (detail: string) => void
}

const OFFER_TIMEOUT_MS = 30_000

export class HubClient implements Hub {
  readonly #options: HubClientOptions
  readonly #http: HubHttp
  /** The current stream's client. Offers reuse it, because a separate connection would have its own backoff. */
  #client: AggregationClient

  constructor(options: HubClientOptions) {
    const { hub, bytesPerSecond, downloadBytesPerSecond } = options
    this.#options = options
    this.#http = new HubHttp(hub, {
      pacer: bytesPerSecond === undefined ? undefined : new Pacer(bytesPerSecond),
      downloadBytesPerSecond,
    })
    this.#client = createHubClient(AggregationClient, hub)
  }

  async send(request: HubRequest): ReturnType<HubHttp['send']> {
    return await this.#http.send(request)
  }

  async offer(offer: IntermediateOffer, signal: AbortSignal): Promise<OfferAnswer> {
    const until = AbortSignal.any([signal, AbortSignal.timeout(OFFER_TIMEOUT_MS)])
    until.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<OfferAnswer>()
    const call = this.#client.offer(offer, (error, answer) => (error ? reject(error) : resolve(answer)))
    const cancel = (): void => call.cancel()
    until.addEventListener('abort', cancel, { once: true })
    return await promise.finally(() => until.removeEventListener('abort', cancel))
  }

  /** Keeps the stream open, reconnecting as needed. Rejects only on abort, with the signal's reason. */
  async follow({ hello, attachStream, detachStream, receive, onFenced }: StreamListener): Promise<never> {
    const { hub, log, random, backoff, signal } = this.#options
    return await keepStreamOpen<AggregatorMessage, TierAssignment>({
      open: () => {
        this.#client.close()
        this.#client = createHubClient(AggregationClient, hub)
        const client = this.#client
        return { call: client.aggregate(), close: () => client.close() }
      },
      onOpen: (send) => {
        send({ kind: { $case: 'hello', value: hello } })
        attachStream(send)
      },
      onMessage: ({ kind }) => {
        if (kind?.$case === 'plan') receive(kind.value)
      },
      onRetry: (error, waitMs) => {
        detachStream?.()
        log.warn({ error: error.message, waitMs }, 'hub stream failed; retrying')
        if (getErrorReason(error) === EPOCH_FENCED) onFenced(error.message)
      },
      signal,
      random,
      backoff,
    })
  }

  close(): void {
    this.#http.destroy()
    this.#client.close()
  }
}
