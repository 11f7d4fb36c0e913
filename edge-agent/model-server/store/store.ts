// Stores model versions on the node's disk, so that it can serve after a restart without the hub.
//   <root>/<namespace>/<name>/<version>-<16 hex>/{manifest.json,model.onnx or model.safetensors}
//   <root>/<namespace>/<name>/current      names the active directory; replaced atomically
//   <root>/<namespace>/<name>/next-<version>-<16 hex>/    staged: smoke-tested, not yet active
// After a crash at any point, `current` names the old or the new directory, and that one is complete. Stored files
// are untrusted: the caller verifies them like new downloads.
import { mkdir, readdir, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'

import { MAX_ENVELOPE_BYTES } from '#federation/artifact/dsse.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import {
  getModelFileName,
  type HasFormat,
  isWeightsOnly,
  ModelFormat,
  WEIGHTS_DIR,
} from '#federation/artifact/model-format.ts'
import { getFileSize } from '#util/files/records.ts'
import { digestHex, computeDigest } from '#util/digest.ts'
import { isMissing } from '#util/files/disk-errors.ts'
import { fsyncPath, writeDurably } from '#util/files/durable.ts'
import { readFileBounded } from '#util/files/bounded.ts'
import { MAX_BLOB_BYTES } from '#federation/wire/protocol.ts'

import type { WarningLog } from './optional-record.ts'
import { RemovedModels } from './removed-models.ts'
import type { ModelName } from './verify.ts'
import { WeightsDirectory } from './weights-directory.ts'

/** Valid Kubernetes namespace and object names. They cannot escape the store's directory. */
const OBJECT_NAME = /^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/
const VERSION_DIR = /^(\d{1,10})-[0-9a-f]{16}$/
const MANIFEST = 'manifest.json'
const CURRENT = 'current'
const NEXT = 'next-'

export function isObjectName(text: string): boolean {
  return OBJECT_NAME.test(text)
}

export interface StoredDir {
  readonly folder: string
}

export interface StoredVersion extends StoredDir {
  readonly version: number
  /** Version number and digest prefix; see versionName(). */
  readonly name: string
}

export class ModelStore {
  readonly #root: string
  readonly #weights: WeightsDirectory
  readonly removed: RemovedModels
  /** Logs unreadable records in the store. */
  readonly log: WarningLog | undefined

  /** Active safetensors versions are also linked into a directory next to `root`. */
  constructor(root: string, log?: WarningLog) {
    this.#root = root
    this.#weights = new WeightsDirectory(join(dirname(root), WEIGHTS_DIR))
    this.log = log
    this.removed = new RemovedModels(join(root, '.removed.json'), log)
  }

  async models(): Promise<ModelName[]> {
    const models: ModelName[] = []
    for (const namespace of await listSubdirs(this.#root)) {
      for (const name of await listSubdirs(join(this.#root, namespace))) models.push({ namespace, name })
    }
    return models
  }

  /** Lists the versions to try at startup: the current one first, then the others from newest to oldest. */
  async candidates(model: ModelName): Promise<StoredVersion[]> {
    const folder = this.folder(model)
    const current = await this.#current(model)
    const versions = await listVersions(folder)
    return versions.sort((a, b) => rank(b, current) - rank(a, current) || b.version - a.version)
  }

  async readManifest({ folder }: StoredDir): Promise<Uint8Array> {
    return await readFileBounded(join(folder, MANIFEST), MAX_ENVELOPE_BYTES)
  }

  async readModel(stored: StoredDir, manifest: ModelVersionManifest): Promise<Uint8Array> {
    return await readFileBounded(
      this.modelFile(stored, manifest),
      Math.min(manifest.model.size, MAX_BLOB_BYTES),
    )
  }

  modelFile({ folder }: StoredDir, manifest: HasFormat): string {
    return join(folder, getModelFileName(manifest))
  }

  /** For the fetcher, which has no key to verify the manifest that names the format. */
  async findModelFile(stored: StoredDir): Promise<string> {
    const weights = this.modelFile(stored, { format: ModelFormat.value })
    return (await getFileSize(weights)) === undefined ? this.modelFile(stored, {}) : weights
  }

  /** Stages a smoke-tested version next to the installed ones. Moves `modelFile` into the store. */
  async stage(manifest: ModelVersionManifest, envelope: Uint8Array, modelFile: string): Promise<void> {
    await this.discardStaged(manifest)
    const folder = join(this.folder(manifest), NEXT + versionName(manifest))
    await mkdir(folder, { recursive: true })
    await writeDurably(join(folder, MANIFEST), envelope)
    await rename(modelFile, this.modelFile({ folder }, manifest))
    await fsyncPath(folder)
  }

  /** Moves an already stored version back to staging, for a shadow trial or a confirmation. */
  async restage(manifest: ModelVersionManifest, envelope: Uint8Array): Promise<void> {
    const found = await this.find(manifest)
    if (!found || basename(found.folder) === (await this.#current(manifest))) return
    const folder = join(this.folder(manifest), NEXT + versionName(manifest))
    if (found.folder !== folder) {
      await this.discardStaged(manifest)
      await rename(found.folder, folder)
    }
    const stored = await this.readManifest({ folder }).catch(() => new Uint8Array())
    if (computeDigest(stored) !== computeDigest(envelope))
      await writeDurably(join(folder, MANIFEST), envelope)
  }

  /** Returns the stored signed manifest with this digest, if any. */
  async findManifest(model: ModelName, digest: string): Promise<Uint8Array | undefined> {
    const staged = await this.findStaged(model)
    for (const stored of [...(staged ? [staged] : []), ...(await listVersions(this.folder(model)))]) {
      const envelope = await this.readManifest(stored).catch(() => undefined)
      if (envelope && computeDigest(envelope) === digest) return envelope
    }
    return undefined
  }

  async findStaged(model: ModelName): Promise<StoredVersion | undefined> {
    return (await listVersions(this.folder(model), NEXT))[0]
  }

  async discardStaged(model: ModelName): Promise<void> {
    const stored = await this.findStaged(model)
    if (stored) await this.discard(stored)
  }

  async discard({ folder }: StoredDir): Promise<void> {
    await rm(folder, { recursive: true, force: true })
  }

  /** Returns the version's directory, or undefined if it must be downloaded. The caller verifies the contents. */
  async find(manifest: ModelVersionManifest): Promise<StoredDir | undefined> {
    const folder = this.folder(manifest)
    const name = versionName(manifest)
    for (const candidate of [join(folder, name), join(folder, NEXT + name)]) {
      const size = await getFileSize(this.modelFile({ folder: candidate }, manifest))
      if (size === manifest.model.size) return { folder: candidate }
    }
    return undefined
  }

  /** Makes a stored or staged version current. Keeps the previous version and deletes older ones. */
  async activate(manifest: ModelVersionManifest, envelope: Uint8Array): Promise<void> {
    const folder = this.folder(manifest)
    const name = versionName(manifest)
    const versionFolder = join(folder, name)
    const found = await this.find(manifest)
    if (found && found.folder !== versionFolder) {
      await rm(versionFolder, { recursive: true, force: true })
      await rename(found.folder, versionFolder)
    }
    await writeDurably(join(versionFolder, MANIFEST), envelope)
    for (const dir of [folder, dirname(folder), this.#root]) await fsyncPath(dir)
    const before = await this.#current(manifest)
    if (before !== name) {
      await writeDurably(join(folder, CURRENT), name)
      await this.#prune(folder, [name, before])
    }
    await this.provide(manifest, { folder: versionFolder })
  }

  /** Makes a verified version the one that the user's own server sees. That server sees no ONNX version. */
  async provide(manifest: ModelVersionManifest, stored: StoredDir): Promise<void> {
    if (!isWeightsOnly(manifest)) {
      await this.withdraw(manifest)
      return
    }
    const files = [this.modelFile(stored, manifest), join(stored.folder, MANIFEST)]
    await this.#weights.provide(manifest, versionName(manifest), files)
  }

  async withdraw(model: ModelName): Promise<void> {
    await this.#weights.withdraw(checkName(model))
  }

  /** Points `current` at this version, so that it is tried first at startup. */
  async setCurrent(model: ModelName, { folder }: StoredDir): Promise<void> {
    await writeDurably(join(this.folder(model), CURRENT), basename(folder))
  }

  async remove(model: ModelName): Promise<void> {
    await this.withdraw(model)
    await rm(this.folder(model), { recursive: true, force: true })
  }

  /** Returns the model's directory. The model's state files are stored there and are deleted with the directory. */
  folder(model: ModelName): string {
    const { namespace, name } = checkName(model)
    return join(this.#root, namespace, name)
  }

  async #current(model: ModelName): Promise<string | undefined> {
    try {
      return Buffer.from(await readFileBounded(join(this.folder(model), CURRENT), 64)).toString('utf8')
    } catch {
      return undefined
    }
  }

  async #prune(folder: string, kept: readonly (string | undefined)[]): Promise<void> {
    for (const name of await readdir(folder)) {
      if (VERSION_DIR.test(name) && !kept.includes(name))
        await rm(join(folder, name), { recursive: true, force: true })
    }
  }
}

export function versionName({ version, model }: ModelVersionManifest): string {
  return `${version}-${digestHex(model.digest).slice(0, 16)}`
}

function checkName(model: ModelName): ModelName {
  for (const part of [model.namespace, model.name]) {
    if (!isObjectName(part)) throw new Error(`${JSON.stringify(part)} is not a Kubernetes object name`)
  }
  return model
}

function rank({ folder }: StoredVersion, current: string | undefined): number {
  return current !== undefined && folder.endsWith(`/${current}`) ? 1 : 0
}

async function listVersions(folder: string, prefix = ''): Promise<StoredVersion[]> {
  return (await listSubdirs(folder)).flatMap((entry) => {
    const name = entry.slice(prefix.length)
    const version = VERSION_DIR.exec(name)?.[1]
    if (version === undefined || !entry.startsWith(prefix)) return []
    return [{ version: Number(version), name, folder: join(folder, entry) }]
  })
}

async function listSubdirs(folder: string): Promise<string[]> {
  try {
    const entries = await readdir(folder, { withFileTypes: true })
    return entries.filter((entry) => entry.isDirectory() && isObjectName(entry.name)).map(({ name }) => name)
  } catch (error) {
    if (isMissing(error)) return []
    throw error
  }
}
