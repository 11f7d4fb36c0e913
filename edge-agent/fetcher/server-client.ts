// The fetcher's client for the server process. If the server does not respond, all models count as failed.
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'

import type { Logger } from 'pino'
import type { z } from 'zod'

import type { ServedModel } from '#federation/wire/generated/tributary.ts'
import { retry } from '#util/retry.ts'
import { sleep } from '#util/sleep.ts'

import { installWhileFetching } from './download-loop.ts'
import type { ModelServer } from './hub-follower.ts'
import type { InstallerContext, InstallTarget } from '../model-server/install/install-version.ts'
import {
  HUB_SEEN_PARAM,
  MAXIMUM_MESSAGE_BYTES,
  PATHS,
  SyncResult,
  Report,
  type DesiredState,
  getSocketPath,
} from '../model-server/sync-protocol.ts'
import type { RejectionReason } from '../model-server/store/rejections.ts'
import { modelKey } from '../model-server/store/verify.ts'

const REPORT_TIMEOUT_MS = 5_000
const POLL_INTERVAL_MS = 1_000

export interface ServerClientOptions {
  /** The state directory shared with the server. */
  readonly stateFolder: string
  readonly download: InstallerContext['download']
  readonly log: Logger
}

/** A server of 0.6.0 states no release. One that does not even report its keys is older, and may ignore a rollout's rules. */
const readRelease = ({ release, keys }: z.output<typeof Report>): string => release ?? (keys ? '0.6.0' : '')

export class ServerClient implements ModelServer {
  readonly #options: ServerClientOptions
  #lastReported: readonly ServedModel[] = []
  #keys: z.output<typeof Report>['keys']
  #release: string | undefined
  #desired: readonly InstallTarget[] = []

  constructor(options: ServerClientOptions) {
    this.#options = options
  }

  async ready(signal: AbortSignal): Promise<void> {
    const probe = async (): Promise<void> => {
      this.#release = readRelease(await this.#request(PATHS.report, Report))
    }
    await retry(probe, async (error, attempt) => {
      if (attempt === 1) this.#options.log.info({ error: String(error) }, 'waiting for the server process')
      await sleep(POLL_INTERVAL_MS, signal)
    })
  }

  async report(hubSeenSecondsAgo?: number): Promise<readonly ServedModel[]> {
    try {
      const query = hubSeenSecondsAgo === undefined ? '' : `?${HUB_SEEN_PARAM}=${hubSeenSecondsAgo}`
      const report = await this.#request(PATHS.report + query, Report)
      this.#lastReported = report.models
      this.#keys = report.keys
      this.#release = readRelease(report)
      return this.#lastReported
    } catch (error) {
      return this.#reportUnresponsive(String(error))
    }
  }

  getKeys(): z.output<typeof Report>['keys'] {
    return this.#keys
  }

  getRelease(): string | undefined {
    return this.#release
  }

  async install(getDesired: () => readonly InstallTarget[], signal: AbortSignal): Promise<boolean> {
    this.#desired = getDesired()
    await this.ready(signal)
    const pass = async (failures: DesiredState['failures']) => {
      const desired: DesiredState = { models: [...getDesired()], failures }
      return await this.#request(PATHS.wish, SyncResult, { desired, signal })
    }
    return await installWhileFetching(pass, this.#options.download, signal)
  }

  /** Reports every known model as failed, so that the hub does not assume the node has no models. */
  #reportUnresponsive(message: string): ServedModel[] {
    const failureReason: RejectionReason = 'AgentSilent'
    const failureMessage = `the server process on this node is not responding: ${message}`
    const versions = new Map(
      [...this.#lastReported, ...this.#desired].map((model) => [modelKey(model), model]),
    )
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

  /** Report requests have a timeout. Sync requests have none, because they may load large models. */
  async #request<Schema extends z.ZodType>(
    path: string,
    schema: Schema,
    pass?: { desired: DesiredState; signal: AbortSignal },
  ): Promise<z.output<Schema>> {
    const outgoing = request({
      socketPath: getSocketPath(this.#options.stateFolder),
      path,
      method: pass ? 'POST' : 'GET',
      // No keep-alive: a pooled connection may close just as it is reused.
      agent: false,
      signal: pass?.signal ?? AbortSignal.timeout(REPORT_TIMEOUT_MS),
    })
    // Errors after the response has started surface when its body is read.
    outgoing.on('error', () => {})
    outgoing.end(pass && JSON.stringify(pass.desired))
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
    const text = await readText(response)
    if (response.statusCode !== 200) throw new Error(`${path}: ${response.statusCode} ${text}`)
    return schema.parse(JSON.parse(text))
  }
}

async function readText(response: IncomingMessage): Promise<string> {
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
