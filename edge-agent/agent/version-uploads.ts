// Lets a hub that lost its data recover versions from this node: lists the signed manifests on the disk, and uploads the file that
// the hub asks for. The hub verifies both. Only published models leave the node.
import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import type { Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'

import type { Logger } from 'pino'

import { createHubClient } from '#federation/wire/channel.ts'
import { digestOf } from '#federation/wire/digest.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import {
  RecoveryClient,
  type UploadRequest,
  type VersionPiece,
} from '#federation/wire/generated/tributary.ts'

import { ModelStore } from './model-store.ts'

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
  /** The last request on this stream. The hub repeats it in each message until the upload has ended. */
  #serial: number | undefined

  constructor(options: VersionUploadsOptions) {
    this.#options = options
    this.#store = new ModelStore(join(options.stateFolder, 'models'))
  }

  /** The current version of each model comes before its others. */
  async listEnvelopes(): Promise<Buffer[]> {
    return (await this.#list()).map(({ envelope }) => Buffer.from(envelope))
  }

  /** Another hub process counts its requests from 1 again. */
  onStreamOpened(): void {
    this.#serial = undefined
  }

  /** Uploads in the background. After a failure the hub asks again, or asks another node. */
  handle(request: UploadRequest | undefined): void {
    if (!request || request.serial === this.#serial) return
    this.#serial = request.serial
    const { log } = this.#options
    const { manifestDigest } = request
    this.#upload(manifestDigest).then(
      () => log.info({ manifestDigest }, 'uploaded a version that the hub had lost'),
      (error: unknown) =>
        log.warn({ manifestDigest, error: String(error) }, 'failed to upload a version to the hub'),
    )
  }

  async #list(): Promise<{ envelope: Uint8Array; file: string }[]> {
    const store = this.#store
    const found = []
    for (const model of await store.models()) {
      for (const candidate of await store.candidates(model)) {
        // The serving process may be removing it, and logs a manifest that is damaged.
        const envelope = await store.readManifest(candidate).catch(() => undefined)
        if (envelope) found.push({ envelope, file: store.modelFile(candidate) })
      }
    }
    return found
  }

  async #upload(manifestDigest: string): Promise<void> {
    const { hub, signal } = this.#options
    const stored = (await this.#list()).find(({ envelope }) => digestOf(envelope) === manifestDigest)
    if (!stored) throw new Error('the version is no longer on this node')
    const client = createHubClient(RecoveryClient, hub)
    const outcome = Promise.withResolvers<unknown>()
    const call = client.uploadVersion((error) => (error ? outcome.reject(error) : outcome.resolve(undefined)))
    try {
      await Promise.all([
        outcome.promise,
        pipeline(readPieces(stored.file, manifestDigest), call as Writable, { signal }),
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
