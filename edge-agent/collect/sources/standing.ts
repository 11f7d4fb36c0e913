// Base class for clients that reconnect with backoff until aborted, and report why they are disconnected.
import type { Logger } from 'pino'

import { Backoff, sleep } from '#federation/wire/backoff.ts'
import { GOOD_STREAM_MS } from '#federation/wire/stream.ts'

import { causeWithoutData } from '../../train/causes.ts'
import type { Trouble } from '../problems.ts'
import { type Secret, readSecret } from './secret.ts'

export interface StandingOptions {
  readonly address: string
  /** The Secret's mount point. Omit it to connect without credentials. */
  readonly secretFolder?: string | undefined
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
}

export abstract class StandingConnection<Options extends StandingOptions = StandingOptions> {
  protected readonly options: Options
  #trouble: Trouble | undefined

  constructor(options: Options) {
    this.options = options
  }

  /** Why the client is disconnected. */
  get trouble(): Trouble | undefined {
    return this.#trouble
  }

  /** Runs until the signal aborts, then rejects with its reason. */
  async run(signal: AbortSignal): Promise<never> {
    const { address, log, random } = this.options
    const backoff = new Backoff(random)
    for (;;) {
      signal.throwIfAborted()
      const startMs = performance.now()
      this.#trouble = await this.#troubleOfOne(signal)
      signal.throwIfAborted()
      if (performance.now() - startMs > GOOD_STREAM_MS) backoff.reset()
      const waitMs = backoff.next()
      log.warn({ address, problem: this.#trouble.message, waitMs }, 'source connection failed; retrying')
      await sleep(waitMs, signal)
    }
  }

  /** Resolves with the cause when the connection ends. @param secret the Secret's current contents */
  protected abstract connectOnce(secret: Secret, signal: AbortSignal): Promise<string>

  /** Call once the connection is fully working. */
  protected works(): void {
    this.#trouble = undefined
    this.options.log.info({ address: this.options.address }, 'connected')
  }

  async #troubleOfOne(signal: AbortSignal): Promise<Trouble> {
    const { address, secretFolder } = this.options
    const secret = secretFolder === undefined ? {} : await readSecret(secretFolder)
    if (secret) {
      // Libraries throw on an invalid certificate or key and may quote it. Redact the error, then retry.
      const cause = await this.connectOnce(secret, signal).catch(causeWithoutData)
      return { reason: 'SourceUnreachable', message: `${address}: ${cause}` }
    }
    return {
      reason: 'SecretNotFound',
      message: `${address}: its Secret is missing or has none of the expected keys`,
    }
  }
}
