// Base class for clients that reconnect with backoff until aborted. `problem` says why a client is offline.
import { isDeepStrictEqual } from 'node:util'

import type { Logger } from 'pino'

import { Backoff } from '#util/backoff.ts'
import { STABLE_STREAM_MS } from '#federation/wire/stream.ts'

import { describeDataFreeError } from '#util/redact-errors.ts'
import { sleep, sleepUnlessAborted } from '#util/sleep.ts'
import type { Problem } from '../problems.ts'
import { SECRET_KEYS, type Secret, readSecret } from './secret.ts'

export interface ReconnectOptions {
  readonly address: string
  /** The Secret's mount point. Omit it to connect without credentials. */
  readonly secretFolder?: string | undefined
  readonly secretIntervalMs?: number | undefined
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
}

/** The kubelet takes about a minute to update a mounted Secret, so more frequent checks would gain little. */
const SECRET_INTERVAL_MS = 10_000

export abstract class ReconnectingClient<Options extends ReconnectOptions = ReconnectOptions> {
  protected readonly options: Options
  #problem: Problem | undefined

  constructor(options: Options) {
    this.options = options
  }

  /** Why the client is disconnected. */
  get problem(): Problem | undefined {
    return this.#problem
  }

  /** Runs until the signal aborts, then rejects with its reason. */
  async run(signal: AbortSignal): Promise<never> {
    const { address, log, random } = this.options
    const backoff = new Backoff(random)
    for (;;) {
      signal.throwIfAborted()
      const startMs = performance.now()
      const problem = await this.#runAttempt(signal)
      if (!problem) continue
      this.#problem = problem
      signal.throwIfAborted()
      if (performance.now() - startMs > STABLE_STREAM_MS) backoff.reset()
      const waitMs = backoff.next()
      log.warn({ address, problem: this.#problem.message, waitMs }, 'source connection failed; retrying')
      await sleep(waitMs, signal)
    }
  }

  /** Connects with the Secret's current contents. Resolves with the cause when the connection ends. */
  protected abstract connectOnce(secret: Secret, signal: AbortSignal): Promise<string>

  /** Call once the connection is fully working. */
  protected markConnected(): void {
    this.#problem = undefined
    this.options.log.info({ address: this.options.address }, 'connected')
  }

  /** Returns why the connection failed or ended. Returns undefined if the Secret was edited, to reconnect at once. */
  async #runAttempt(signal: AbortSignal): Promise<Problem | undefined> {
    const { address, secretFolder } = this.options
    const secret = secretFolder === undefined ? {} : await readSecret(secretFolder)
    if (secret) {
      const cause = await this.#connectUntilEdited(secret, signal)
      return cause === undefined
        ? undefined
        : { reason: 'SourceUnreachable', message: `${address}: ${cause}` }
    }
    return {
      reason: 'SecretNotFound',
      message: `${address}: its Secret is missing or has none of the expected keys: ${SECRET_KEYS.join(', ')}`,
    }
  }

  /** Ends the connection when the Secret changes. Otherwise a working connection could ignore an edit for months. */
  async #connectUntilEdited(secret: Secret, stopped: AbortSignal): Promise<string | undefined> {
    const ended = new AbortController()
    const signal = AbortSignal.any([stopped, ended.signal])
    const watching = this.#watchSecret(secret, signal, () => ended.abort())
    // A library may quote an invalid certificate or key in its error. Redact the error, then retry.
    const cause = await this.connectOnce(secret, signal).catch(describeDataFreeError)
    const isEdited = ended.signal.aborted
    ended.abort()
    await watching
    return isEdited ? undefined : cause
  }

  /** Calls `onEdit` when the Secret changes. A deletion does not count, because a reconnect would then fail. */
  async #watchSecret(secret: Secret, signal: AbortSignal, onEdit: () => void): Promise<void> {
    const { secretFolder, secretIntervalMs = SECRET_INTERVAL_MS } = this.options
    if (secretFolder === undefined) return
    for (;;) {
      await sleepUnlessAborted(secretIntervalMs, signal)
      if (signal.aborted) return
      if (!isDeepStrictEqual((await readSecret(secretFolder)) ?? secret, secret)) onEdit()
    }
  }
}
