// Offers a plain model file. The store takes only signed versions, so each content of the file becomes a version that
// is signed with a key of this state directory. No process that was started with --key trusts that key.
import { type KeyObject, createPrivateKey, generateKeyPairSync } from 'node:crypto'
import { mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { type ModelVersionManifest, signManifest } from '#federation/artifact/manifest.ts'
import { detectFormat } from '#federation/artifact/model-format.ts'
import { type BlobReference, blobFile } from '#federation/wire/blob-files.ts'
import { hasGeneratedWeights, MAX_GENERATED_BYTES } from '#training/data/generated-weights.ts'
import { computeDigest, computeFileDigest } from '#util/digest.ts'
import { getErrorMessage } from '#util/errors.ts'
import { isDiskUnusable } from '#util/files/disk-errors.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { temporaryPath } from '#util/files/records.ts'
import { ChildProcessError, runInChild } from '#util/process/child.ts'
import { memoryLimit } from '#util/process/memory.ts'

import { findInstalledManifest } from '../model-server/install/install-version.ts'
import type { LoadingContext } from '../model-server/install/load.ts'
import type { ModelName } from '../model-server/store/verify.ts'
import { assertFreeSpace } from './downloads.ts'
import { copyStart, type FileState, isTfliteFile, readFileState } from './model-file.ts'
import { type Offer, OfferRejectedError, type Source } from './source.ts'

const CONVERSION_TIMEOUT_MS = 10 * 60_000

export interface UnsignedFileOptions {
  readonly file: string
  readonly model: ModelName
  readonly privateKey: KeyObject
  /** The entry file of the child process that converts a TensorFlow Lite file. */
  readonly entry: URL
  readonly now: () => number
}

/** Replaces a missing or damaged key. That only costs the stored versions, which the file then supplies again. */
export async function ensureLocalKey(stateFolder: string): Promise<KeyObject> {
  const path = join(stateFolder, 'local-key.pem')
  try {
    return createPrivateKey(await readFile(path))
  } catch {
    const { privateKey } = generateKeyPairSync('ed25519')
    await writeFile(path, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600, flush: true })
    return privateKey
  }
}

export class UnsignedFile implements Source {
  readonly #context: LoadingContext
  readonly #options: UnsignedFileOptions
  /** An unchanged file is not read again, also if it was rejected. */
  #last: { readonly stamp: string; readonly outcome: Offer | OfferRejectedError } | undefined

  constructor(context: LoadingContext, options: UnsignedFileOptions) {
    this.#context = context
    this.#options = options
  }

  async check(signal: AbortSignal): Promise<Offer> {
    const state = await readFileState(this.#options.file)
    if (this.#last?.stamp !== state.stamp) {
      const outcome = await this.#createOffer(state, signal).catch((error: unknown) => {
        if (error instanceof OfferRejectedError) return error
        throw error
      })
      this.#last = { stamp: state.stamp, outcome }
    }
    if (this.#last.outcome instanceof OfferRejectedError) throw this.#last.outcome
    return this.#last.outcome
  }

  async #createOffer(state: FileState, signal: AbortSignal): Promise<Offer> {
    const manifest = await this.#describe(await this.#copy(state, signal))
    const envelope = signManifest(manifest, this.#options.privateKey)
    return {
      revision: state.stamp,
      version: manifest.version,
      manifest: { digest: computeDigest(envelope), size: envelope.byteLength },
      model: manifest.model,
      mayDowngrade: true,
      readManifest: async () => await Promise.resolve(envelope),
      saveModel: async (_path, stop) => {
        await this.#copy(state, stop)
      },
    }
  }

  async #describe(model: BlobReference): Promise<ModelVersionManifest> {
    const installed = await findInstalledManifest(this.#context, this.#options.model)
    const path = blobFile(this.#context.downloadFolder, model)
    const isGenerated = model.size <= MAX_GENERATED_BYTES && hasGeneratedWeights(await readFile(path))
    const untrained = isGenerated ? { untrained: ['Weights'] } : {}
    if (installed?.model.digest === model.digest) return { ...installed, ...untrained }
    return {
      ...this.#options.model,
      ...(await detectFormat(path)),
      ...untrained,
      version: (installed?.version ?? 0) + 1,
      created: new Date(this.#options.now()).toISOString(),
      model,
      metrics: {},
      participants: 0,
      samples: 0,
    }
  }

  /** Puts the file into the download directory, as ONNX if it is a TensorFlow Lite file. */
  async #copy({ size, stamp }: FileState, signal: AbortSignal): Promise<BlobReference> {
    const { file } = this.#options
    const { downloadFolder } = this.#context
    await mkdir(downloadFolder, { recursive: true })
    await assertFreeSpace(downloadFolder, size)
    const copy = temporaryPath(join(downloadFolder, 'file'))
    try {
      await copyStart({ file, size }, copy, signal)
      if ((await readFileState(file)).stamp !== stamp) throw new Error(`${file} changed while it was read`)
      if (await isTfliteFile(copy)) await this.#convert(copy, signal)
      const model = { digest: await computeFileDigest(copy), size: (await stat(copy)).size }
      await fsyncPath(copy)
      await rename(copy, blobFile(downloadFolder, model))
      return model
    } finally {
      await rm(copy, { force: true })
    }
  }

  async #convert(path: string, signal: AbortSignal): Promise<void> {
    const { entry, file } = this.#options
    const limits = {
      memoryBytes: memoryLimit() - process.memoryUsage.rss(),
      timeoutMs: CONVERSION_TIMEOUT_MS,
    }
    try {
      await runInChild(path, { entry, role: 'converting', ...limits, signal })
    } catch (error) {
      const isInterrupted = error instanceof ChildProcessError && (error.wasKilled || error.wasStopped)
      if (isInterrupted || isDiskUnusable(error)) throw error
      throw new OfferRejectedError('FileRejected', `${file}: ${getErrorMessage(error)}`)
    }
  }
}
