// A connection that is opened again for as long as the signal allows, and knows why there is none.
import type { Logger } from 'pino'

import { Backoff, sleep } from '#federation/wire/backoff.ts'
import { GOOD_STREAM_MS } from '#federation/wire/stream.ts'

import { causeWithoutData } from '../../train/causes.ts'
import type { Trouble } from '../problems.ts'
import { type Secret, readSecret } from './secret.ts'

export interface StandingOptions {
  readonly address: string
  /** Of the files of the Secret; none is needed unless given. */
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

  /** Why there is no connection. */
  get trouble(): Trouble | undefined {
    return this.#trouble
  }

  /** Rejects with the signal's reason, and never otherwise. */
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
      log.warn({ address, problem: this.#trouble.message, waitMs }, 'no connection: trying again')
      await sleep(waitMs, signal)
    }
  }

  /** Resolves when the connection is over, with what ended it. @param secret as it is now */
  protected abstract connectOnce(secret: Secret, signal: AbortSignal): Promise<string>

  /** Call it when everything works. */
  protected works(): void {
    this.#trouble = undefined
    this.options.log.info({ address: this.options.address }, 'connected')
  }

  async #troubleOfOne(signal: AbortSignal): Promise<Trouble> {
    const { address, secretFolder } = this.options
    const secret = secretFolder === undefined ? {} : await readSecret(secretFolder)
    if (secret) {
      // Libraries throw what a Secret holds in place of a certificate or a key. The next one may be good.
      const cause = await this.connectOnce(secret, signal).catch(causeWithoutData)
      return { reason: 'SourceUnreachable', message: `${address}: ${cause}` }
    }
    return {
      reason: 'SecretNotFound',
      message: `${address}: its Secret is not there, or has none of the keys`,
    }
  }
}
