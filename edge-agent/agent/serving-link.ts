// The models of this node as the process that fetches them sees them: another process serves them. What that one says of
// itself is passed on; when it says nothing, nothing counts as loaded.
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
  /** That the serving process has, too. */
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

  /** Resolves once the serving process answers. */
  async ready(signal: AbortSignal): Promise<void> {
    for (let looks = 0; ; looks++) {
      try {
        await this.#ask(PATHS.report, Report)
        return
      } catch (error) {
        if (looks === 0)
          this.#options.log.info({ error: String(error) }, 'waiting for the process that serves')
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

  /** Every model is named, so that the hub does not take the node for one that has none. */
  #silent(message: string): ServedModel[] {
    const failureReason: RefusalReason = 'AgentSilent'
    const failureMessage = `the process that serves on this node does not answer: ${message}`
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

  /** Without a wish the answer must come at once; a pass may have large models to load. */
  async #ask<Schema extends z.ZodType>(
    path: string,
    schema: Schema,
    pass?: { wish: Wish; signal: AbortSignal },
  ): Promise<z.output<Schema>> {
    const outgoing = request({
      socketPath: socketOf(this.#options.stateFolder),
      path,
      method: pass ? 'POST' : 'GET',
      // A kept connection may end at the moment when it is used again.
      agent: false,
      signal: pass?.signal ?? AbortSignal.timeout(ANSWER_MS),
    })
    // Whoever reads the answer hears of what happens after its beginning.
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
    if (size > MAXIMUM_MESSAGE_BYTES) throw new Error(`an answer of more than ${MAXIMUM_MESSAGE_BYTES} bytes`)
    parts.push(part)
  }
  return Buffer.concat(parts).toString('utf8')
}
