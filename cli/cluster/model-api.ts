// Calls the subresources of one EdgeModel through the Kubernetes API server, and retries what can succeed later.
import { setTimeout as sleep } from 'node:timers/promises'
import type { z } from 'zod'
import type { Subresource } from '#federation/wire/subresources.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readStreamBounded } from '#util/files/bounded.ts'
import { retry } from '#util/retry.ts'
import { ApiError } from '#operator/kube/errors.ts'
import type { Query } from '#operator/kube/paths.ts'
import { createTransport, type Transport } from '#operator/kube/transport.ts'
import { explainApiError, getSubresourcePath, isApiMissing } from '#operator/runtime/subresource-requests.ts'
import { type ConnectionFlags, loadConnection, USER_AGENT } from './connection.ts'

/** Slightly longer than the API server's own limit. */
const REQUEST_TIMEOUT_MS = 65_000
const MAX_RESPONSE_BYTES = 8 * 2 ** 20
const RETRY_MS = { first: 250, max: 5_000 }

/** These failures end by themselves, so even the first request waits for them. */
const BRIEF_FAILURES = new Set(['ModelUnknown', 'TooManyPushes', 'TooManyRequests'])

export interface ModelApiFlags extends ConnectionFlags {
  /** Seconds to wait without progress; 0 waits forever. */
  timeout: number
}

export interface Call {
  readonly query: Query
  /** Makes the request a POST. */
  readonly body?: Uint8Array
}

export class ModelApi implements Disposable {
  readonly namespace: string
  readonly name: string
  /** Longest wait without progress. */
  readonly timeoutMs: number
  readonly #transport: Transport
  readonly #notify: (message: string) => void
  #hasConnected = false

  /** @param notify shows why the command waits */
  constructor(name: string, flags: ModelApiFlags, notify: (message: string) => void) {
    const { config, namespace } = loadConnection(flags)
    this.namespace = namespace
    this.name = name
    this.timeoutMs = flags.timeout > 0 ? flags.timeout * 1000 : Infinity
    this.#transport = createTransport(config, USER_AGENT)
    this.#notify = notify
  }

  [Symbol.dispose](): void {
    this.#transport.close()
  }

  async json<Schema extends z.ZodType>(
    subresource: Subresource,
    schema: Schema,
    prepare: (hasFailed: boolean) => Call,
  ): Promise<z.output<Schema>> {
    return schema.parse(JSON.parse((await this.bytes(subresource, prepare)).toString()))
  }

  /** @param prepare is called for each attempt, so that a transfer can shrink its chunk after a failure */
  async bytes(subresource: Subresource, prepare: (hasFailed: boolean) => Call): Promise<Buffer> {
    const deadlineMs = performance.now() + this.timeoutMs
    let shown: string | undefined
    const send = () => this.#send(subresource, prepare(shown !== undefined))
    return await retry(send, async (error, attempt) => {
      if (!(error instanceof ApiError)) throw error
      const message = explainApiError(error)
      if (!this.#canRetry(error)) throw new Error(message, { cause: error })
      if (performance.now() >= deadlineMs)
        throw new Error(`gave up after ${this.timeoutMs / 1000} s: ${message}`, { cause: error })
      if (message !== shown) this.#notify(`${message}; retrying`)
      shown = message
      await sleep(Math.min(RETRY_MS.first * 2 ** (attempt - 1), RETRY_MS.max))
    })
  }

  /** An outage fails a command that has not begun, and only delays one that has. */
  #canRetry(error: ApiError): boolean {
    const { status, reason } = error
    if (BRIEF_FAILURES.has(reason)) return true
    return this.#hasConnected && ([0, 408, 429, 500, 502, 503, 504].includes(status) || isApiMissing(error))
  }

  async #send(subresource: Subresource, { query, body }: Call): Promise<Buffer> {
    const { namespace, name } = this
    const response = await this.#transport.stream({
      method: body ? 'POST' : 'GET',
      path: getSubresourcePath({ resource: 'edgemodels', subresource, namespace, name, query }),
      body: body && { contentType: 'application/octet-stream', value: body },
      timeoutMs: REQUEST_TIMEOUT_MS,
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    })
    const bytes = await readStreamBounded(response, MAX_RESPONSE_BYTES).catch((cause: unknown) => {
      const message = `the response was cut off: ${getErrorMessage(cause)}`
      throw new ApiError({ status: 0, reason: 'ConnectionFailed', message, cause })
    })
    this.#hasConnected = true
    return bytes
  }
}
