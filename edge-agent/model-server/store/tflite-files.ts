// Derives the .tflite form of a stored version. Stored files are untrusted: the manifest is returned only with a
// trusted signature, and the .tflite file only with its signed digest.

import { describeUntrained, LOCAL_PARAMETERS } from '#federation/artifact/untrained.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { extractTflite } from '#federation/artifact/tflite-form.ts'
import { SerialQueue } from '#util/serial-queue.ts'

import type { ModelStore, StoredDir } from './store.ts'
import { checkManifest, checkModel, type TrustedKeys } from './verify.ts'

/** The file is held in memory. This is also the most that CoAP can number in its smallest blocks. */
export const MAX_TFLITE_BYTES = 16 * 1024 * 1024
const MAX_ONNX_BYTES = 4 * MAX_TFLITE_BYTES

/** The version has no .tflite form that the node can provide. */
export class NoTfliteError extends Error {
  override readonly name = 'NoTfliteError'
}

export class TfliteFiles {
  readonly #store: ModelStore
  readonly #keys: TrustedKeys
  readonly #queue = new SerialQueue()
  /** Concurrent downloads share one copy, which is freed after the last. */
  readonly #files = new WeakMap<ModelVersionManifest, WeakRef<Uint8Array>>()

  constructor({ store, keys }: { store: ModelStore; keys: TrustedKeys }) {
    this.#store = store
    this.#keys = keys
  }

  async readManifest(manifest: ModelVersionManifest): Promise<Uint8Array> {
    getTflite(manifest)
    const envelope = await this.#store.readManifest(await this.#find(manifest))
    checkManifest(envelope, manifest, this.#keys)
    return envelope
  }

  async readFile(manifest: ModelVersionManifest): Promise<Uint8Array> {
    const tflite = getTflite(manifest)
    return await this.#queue.run(async () => {
      const shared = this.#files.get(manifest)?.deref()
      if (shared) return shared
      const onnx = checkModel(manifest, await this.#store.readModel(await this.#find(manifest), manifest))
      const { bytes } = checkModel({ model: tflite }, extractTflite(onnx.bytes) ?? new Uint8Array())
      this.#files.set(manifest, new WeakRef(bytes))
      return bytes
    })
  }

  async #find(manifest: ModelVersionManifest): Promise<StoredDir> {
    const stored = await this.#store.find(manifest)
    if (stored) return stored
    throw new Error(`the files of version ${manifest.version} are missing from the node's disk`)
  }
}

function getTflite({
  version,
  model,
  tflite,
  untrained,
}: ModelVersionManifest): ModelVersionManifest['model'] {
  if (!tflite)
    throw new NoTfliteError(
      `version ${version} has no .tflite form: use a .tflite source, and see the EdgeModel's TfliteAvailable condition`,
    )
  // The file never has a node's personal parameters, and a device could not tell that it guesses.
  if (untrained?.includes(LOCAL_PARAMETERS))
    throw new NoTfliteError(
      `the .tflite file of version ${version} has untrained local parameters: train it without LocalParameters`,
    )
  if (untrained?.length) throw new NoTfliteError(`version ${version} ${describeUntrained(untrained)}`)
  if (tflite.size <= MAX_TFLITE_BYTES && model.size <= MAX_ONNX_BYTES) return tflite
  const limits = `a node provides at most ${MAX_TFLITE_BYTES} and ${MAX_ONNX_BYTES}: use a smaller model`
  throw new NoTfliteError(
    `version ${version} has ${tflite.size} bytes as .tflite and ${model.size} as ONNX; ${limits}`,
  )
}
