// The fetcher's client for the server process. Relays the server's reports; if the server does not respond, no model is
// reported as loaded.
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'

import type { Logger } from 'pino'
import type { z } from 'zod'

import { sleep } from '#federation/wire/backoff.ts'
import type { ServedModel } from '#federation/wire/generated/tributary.ts'

import { installWhileFetching } from './fetching.ts'
import type { NodeModels } from './follower.ts'
import type { InstallerContext, WantedModel } from './installation.ts'
import { HEARD, MAXIMUM_MESSAGE_BYTES, PATHS, PassOutcome, Report, type Wish, socketOf } from './messages.ts'
import type { RefusalReason } from './refusals.ts'
import { keyOf } from './verify.ts'

const ANSWER_MS = 5_000
const LOOK_MS = 1_000

export interface ServingLinkOptions {
  /** The state directory shared with the server. */
  readonly stateFolder: string
  readonly download: InstallerContext['download']
  readonly log: Logger
}

export class ServingLink implements NodeModels {
  readonly #options: ServingLinkOptions
  #known: readonly ServedModel[] = []
  #wanted: readonly WantedModel[] = []

  constructor(options: ServingLinkOptions) {
    this.#options = options
  }

  /** Resolves once the server responds. */
  async ready(signal: AbortSignal): Promise<void> {
    for (let looks = 0; ; looks++) {
      try {
        await this.#ask(PATHS.report, Report)
        return
      } catch (error) {
        if (looks === 0) this.#options.log.info({ error: String(error) }, 'waiting for the server process')
        await sleep(LOOK_MS, signal)
      }
    }
  }

  async report(heardSecondsAgo?: number): Promise<readonly ServedModel[]> {
    try {
      const heard = heardSecondsAgo === undefined ? '' : `?${HEARD}=${heardSecondsAgo}`
      this.#known = (await this.#ask(PATHS.report + heard, Report)).models
      return this.#known
    } catch (error) {
      return this.#silent(String(error))
    }
  }

  async install(wanted: () => readonly WantedModel[], signal: AbortSignal): Promise<boolean> {
    this.#wanted = wanted()
    await this.ready(signal)
    const pass = async (failures: Wish['failures']) => {
      const wish: Wish = { models: [...wanted()], failures }
      return await this.#ask(PATHS.wish, PassOutcome, { wish, signal })
    }
    return await installWhileFetching(pass, this.#options.download, signal)
  }

  /** Reports every known model as failed, so that the hub does not assume the node has no models. */
  #silent(message: string): ServedModel[] {
    const failureReason: RefusalReason = 'AgentSilent'
    const failureMessage = `the server process on this node is not responding: ${message}`
    const versions = new Map([...this.#known, ...this.#wanted].map((model) => [keyOf(model), model]))
    return [...versions.values()].map(({ namespace, name, version }) => {
      return {
        namespace,
        name,
        version: 0,
        digest: '',
        failureReason,
        failureMessage,
        failedVersion: version,
      }
    })
  }

  /** Report requests have a timeout. Sync requests do not, because they may load large models. */
  async #ask<Schema extends z.ZodType>(
    path: string,
    schema: Schema,
    pass?: { wish: Wish; signal: AbortSignal },
  ): Promise<z.output<Schema>> {
    const outgoing = request({
      socketPath: socketOf(this.#options.stateFolder),
      path,
      method: pass ? 'POST' : 'GET',
      // No keep-alive: a pooled connection may close just as it is reused.
      agent: false,
      signal: pass?.signal ?? AbortSignal.timeout(ANSWER_MS),
    })
    // Errors after the response has started surface when its body is read.
    outgoing.on('error', () => {})
    outgoing.end(pass && JSON.stringify(pass.wish))
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
    const text = await textOf(response)
    if (response.statusCode !== 200) throw new Error(`${path}: ${response.statusCode} ${text}`)
    return schema.parse(JSON.parse(text))
  }
}

async function textOf(response: IncomingMessage): Promise<string> {
  const parts: Buffer[] = []
  let size = 0
  for await (const part of response as AsyncIterable<Buffer>) {
    size += part.byteLength
    if (size > MAXIMUM_MESSAGE_BYTES)
      throw new Error(`the response is larger than ${MAXIMUM_MESSAGE_BYTES} bytes`)
    parts.push(part)
  }
  return Buffer.concat(parts).toString('utf8')
}
