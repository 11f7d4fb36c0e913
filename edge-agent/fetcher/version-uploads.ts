// Lets the hub recover lost versions from this node. Lists the stored signed manifests, and uploads a model file on
// request. The hub verifies the manifests and the file. Only published models leave the node.
import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import type { Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'

import type { Logger } from 'pino'

import { createHubClient } from '#federation/wire/channel.ts'
import { computeDigest } from '#util/digest.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import {
  RecoveryClient,
  type UploadRequest,
  type VersionPiece,
} from '#federation/wire/generated/tributary.ts'

import { ModelStore, type StoredDir } from '../model-server/store/store.ts'

const PIECE_BYTES = 64 * 1024

export interface VersionUploadsOptions {
  readonly hub: HubEndpoint
  readonly stateFolder: string
  readonly log: Logger
  readonly signal: AbortSignal
}

export class VersionUploads {
  readonly #options: VersionUploadsOptions
  readonly #store: ModelStore
  /** Serial number of the last upload request. The hub repeats a request until the upload ends. */
  #serial: number | undefined

  constructor(options: VersionUploadsOptions) {
    this.#options = options
    this.#store = new ModelStore(join(options.stateFolder, 'models'))
  }

  /** Lists each model's current version before its other versions. */
  async listEnvelopes(): Promise<Buffer[]> {
    return (await this.#list()).map(({ envelope }) => Buffer.from(envelope))
  }

  /** A restarted hub numbers its requests from 1 again. */
  onStreamOpened(): void {
    this.#serial = undefined
  }

  /** Starts the upload in the background. If the upload fails, the hub asks this node or another node again. */
  handle(request: UploadRequest | undefined): void {
    if (!request || request.serial === this.#serial) return
    this.#serial = request.serial
    const { log } = this.#options
    const { manifestDigest } = request
    this.#upload(manifestDigest).then(
      () => log.info({ manifestDigest }, 'uploaded model version for hub recovery'),
      (error: unknown) =>
        log.warn({ manifestDigest, error: String(error) }, 'failed to upload a version to the hub'),
    )
  }

  async #list(): Promise<{ envelope: Uint8Array; dir: StoredDir }[]> {
    const store = this.#store
    const found = []
    for (const model of await store.models()) {
      for (const candidate of await store.candidates(model)) {
        // Ignore errors: the server may be deleting the version, and it logs corrupt manifests itself.
        const envelope = await store.readManifest(candidate).catch(() => undefined)
        if (envelope) found.push({ envelope, dir: candidate })
      }
    }
    return found
  }

  async #upload(manifestDigest: string): Promise<void> {
    const { hub, signal } = this.#options
    const stored = (await this.#list()).find(({ envelope }) => computeDigest(envelope) === manifestDigest)
    if (!stored) throw new Error('the version is no longer on this node')
    const file = await this.#store.findModelFile(stored.dir)
    const client = createHubClient(RecoveryClient, hub)
    const outcome = Promise.withResolvers<unknown>()
    const call = client.uploadVersion((error) => (error ? outcome.reject(error) : outcome.resolve(undefined)))
    try {
      await Promise.all([
        outcome.promise,
        pipeline(readPieces(file, manifestDigest), call as Writable, { signal }),
      ])
    } finally {
      call.cancel()
      call.destroy()
      client.close()
    }
  }
}

async function* readPieces(file: string, manifestDigest: string): AsyncIterable<VersionPiece> {
  for await (const bytes of createReadStream(file, { highWaterMark: PIECE_BYTES }) as AsyncIterable<Buffer>)
    yield { manifestDigest, bytes }
}
