// Model versions on the node's disk, so that a node without a cloud serves after a restart.
//   <root>/<namespace>/<name>/<version>-<16 hex>/{manifest.json,model.onnx}
//   <root>/<namespace>/<name>/current      the folder that serves, replaced by renaming
//   <root>/<namespace>/<name>/next-<version>-<16 hex>/    one that was tried and has not taken over yet
// A crash at any point leaves `current` naming the old folder or the new one, both whole. Nothing read here is trusted:
// the caller verifies it as if it had just arrived.
import { mkdir, open, readdir, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'

import { MAXIMUM_ENVELOPE_BYTES } from '#federation/artefact/dsse.ts'
import type { ModelVersionManifest } from '#federation/artefact/manifest.ts'
import { sizeOf } from '#federation/coordinator/store/files.ts'
import { digestHex, digestOf } from '#federation/wire/digest.ts'
import { isMissing } from '#federation/disk-errors.ts'
import { sync, writeDurably } from '#federation/durable.ts'
import { MAXIMUM_BLOB_BYTES } from '#federation/wire/names.ts'

import type { WarningLog } from './expendable-record.ts'
import { RemovedModels } from './removed-models.ts'
import type { ModelName } from './verify.ts'

/** Kubernetes names of namespaces and objects: nothing that could leave the folder. */
const OBJECT_NAME = /^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/
const VERSION_FOLDER = /^(\d{1,10})-[0-9a-f]{16}$/
const MANIFEST = 'manifest.json'
const MODEL = 'model.onnx'
const CURRENT = 'current'
const NEXT = 'next-'

export function isObjectName(text: string): boolean {
  return OBJECT_NAME.test(text)
}

export interface StoredFolder {
  readonly folder: string
}

export interface StoredVersion extends StoredFolder {
  readonly version: number
  /** Of the version and its bytes. */
  readonly name: string
}

export class ModelStore {
  readonly #root: string
  readonly removed: RemovedModels
  /** For records in the store that cannot be read. */
  readonly log: WarningLog | undefined

  constructor(root: string, log?: WarningLog) {
    this.#root = root
    this.log = log
    this.removed = new RemovedModels(join(root, '.removed.json'), log)
  }

  /** Every model that has a folder. */
  async models(): Promise<ModelName[]> {
    const models: ModelName[] = []
    for (const namespace of await namesIn(this.#root)) {
      for (const name of await namesIn(join(this.#root, namespace))) models.push({ namespace, name })
    }
    return models
  }

  /** The versions to try when the agent starts: the current one first, then the others, newest first. */
  async candidates(model: ModelName): Promise<StoredVersion[]> {
    const folder = this.folder(model)
    const current = await this.#current(model)
    const versions = await versionsIn(folder)
    return versions.sort((a, b) => rank(b, current) - rank(a, current) || b.version - a.version)
  }

  async readManifest({ folder }: StoredFolder): Promise<Uint8Array> {
    return await readBounded(join(folder, MANIFEST), MAXIMUM_ENVELOPE_BYTES)
  }

  async readModel({ folder }: StoredFolder, manifest: ModelVersionManifest): Promise<Uint8Array> {
    return await readBounded(join(folder, MODEL), Math.min(manifest.model.size, MAXIMUM_BLOB_BYTES))
  }

  modelFile({ folder }: StoredFolder): string {
    return join(folder, MODEL)
  }

  /** Keeps a version that was tried beside those that have served. @param modelFile is moved into the store */
  async prepare(manifest: ModelVersionManifest, envelope: Uint8Array, modelFile: string): Promise<void> {
    await this.discardPrepared(manifest)
    const folder = join(this.folder(manifest), NEXT + versionName(manifest))
    await mkdir(folder, { recursive: true })
    await writeDurably(join(folder, MANIFEST), envelope)
    await rename(modelFile, join(folder, MODEL))
    await sync(folder)
  }

  /** Lets a version that the disk has wait like a new one, with this manifest: a shadow trial and a confirmation need that. */
  async prepareAgain(manifest: ModelVersionManifest, envelope: Uint8Array): Promise<void> {
    const found = await this.find(manifest)
    if (!found || basename(found.folder) === (await this.#current(manifest))) return
    const folder = join(this.folder(manifest), NEXT + versionName(manifest))
    if (found.folder !== folder) {
      await this.discardPrepared(manifest)
      await rename(found.folder, folder)
    }
    const stored = await this.readManifest({ folder }).catch(() => new Uint8Array())
    if (digestOf(stored) !== digestOf(envelope)) await writeDurably(join(folder, MANIFEST), envelope)
  }

  /** The signed manifest with this digest, if the disk has it. */
  async findManifest(model: ModelName, digest: string): Promise<Uint8Array | undefined> {
    const prepared = await this.prepared(model)
    for (const stored of [...(prepared ? [prepared] : []), ...(await versionsIn(this.folder(model)))]) {
      const envelope = await this.readManifest(stored).catch(() => undefined)
      if (envelope && digestOf(envelope) === digest) return envelope
    }
    return undefined
  }

  async prepared(model: ModelName): Promise<StoredVersion | undefined> {
    return (await versionsIn(this.folder(model), NEXT))[0]
  }

  async discardPrepared(model: ModelName): Promise<void> {
    const stored = await this.prepared(model)
    if (stored) await this.discard(stored)
  }

  /** Of a version whose bytes are not those that its manifest signs: it is to be fetched again. */
  async discard({ folder }: StoredFolder): Promise<void> {
    await rm(folder, { recursive: true, force: true })
  }

  /** Where the version lies; undefined where it must be fetched. The caller checks its bytes. */
  async find(manifest: ModelVersionManifest): Promise<StoredFolder | undefined> {
    const [folder, name] = [this.folder(manifest), versionName(manifest)]
    for (const candidate of [join(folder, name), join(folder, NEXT + name)]) {
      const size = await sizeOf(join(candidate, MODEL))
      if (size === manifest.model.size) return { folder: candidate }
    }
    return undefined
  }

  /** Makes a version the current one that find() has found. The one before stays, older ones go. */
  async takeOver(manifest: ModelVersionManifest, envelope: Uint8Array): Promise<void> {
    const [folder, name] = [this.folder(manifest), versionName(manifest)]
    const versionFolder = join(folder, name)
    const found = await this.find(manifest)
    if (found && found.folder !== versionFolder) {
      await rm(versionFolder, { recursive: true, force: true })
      await rename(found.folder, versionFolder)
    }
    await writeDurably(join(versionFolder, MANIFEST), envelope)
    for (const made of [folder, dirname(folder), this.#root]) await sync(made)
    const before = await this.#current(manifest)
    if (before === name) return
    await writeDurably(join(folder, CURRENT), name)
    await this.#prune(folder, [name, before])
  }

  /** Has this version tried first from now on. */
  async prefer(model: ModelName, { folder }: StoredFolder): Promise<void> {
    await writeDurably(join(this.folder(model), CURRENT), basename(folder))
  }

  async remove(model: ModelName): Promise<void> {
    await rm(this.folder(model), { recursive: true, force: true })
  }

  /** Of a model. What else is known of it lies there, too, and goes with it. */
  folder({ namespace, name }: ModelName): string {
    for (const part of [namespace, name]) {
      if (!isObjectName(part)) throw new Error(`${JSON.stringify(part)} is not a Kubernetes object name`)
    }
    return join(this.#root, namespace, name)
  }

  async #current(model: ModelName): Promise<string | undefined> {
    try {
      return Buffer.from(await readBounded(join(this.folder(model), CURRENT), 64)).toString('utf8')
    } catch {
      return undefined
    }
  }

  async #prune(folder: string, kept: readonly (string | undefined)[]): Promise<void> {
    for (const name of await readdir(folder)) {
      if (VERSION_FOLDER.test(name) && !kept.includes(name))
        await rm(join(folder, name), { recursive: true, force: true })
    }
  }
}

/** Of a version and its bytes. */
export function versionName({ version, model }: ModelVersionManifest): string {
  return `${version}-${digestHex(model.digest).slice(0, 16)}`
}

function rank({ folder }: StoredVersion, current: string | undefined): number {
  return current !== undefined && folder.endsWith(`/${current}`) ? 1 : 0
}

async function versionsIn(folder: string, prefix = ''): Promise<StoredVersion[]> {
  return (await namesIn(folder)).flatMap((entry) => {
    const name = entry.slice(prefix.length)
    const version = VERSION_FOLDER.exec(name)?.[1]
    if (version === undefined || !entry.startsWith(prefix)) return []
    return [{ version: Number(version), name, folder: join(folder, entry) }]
  })
}

/** Sub-folders whose name is one that this store gives. */
async function namesIn(folder: string): Promise<string[]> {
  try {
    const entries = await readdir(folder, { withFileTypes: true })
    return entries.filter((entry) => entry.isDirectory() && isObjectName(entry.name)).map(({ name }) => name)
  } catch (error) {
    if (isMissing(error)) return []
    throw error
  }
}

/** Reads at most this many bytes; a longer file is an error. */
export async function readBounded(path: string, maximum: number): Promise<Uint8Array> {
  await using file = await open(path)
  const { size } = await file.stat()
  if (size > maximum) throw new Error(`${path} has ${size} bytes, expected at most ${maximum}`)
  const bytes = await file.readFile()
  if (bytes.byteLength > maximum) throw new Error(`${path} grew beyond ${maximum} bytes`)
  return bytes
}
