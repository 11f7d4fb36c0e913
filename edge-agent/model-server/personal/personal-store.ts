// Finds, copies and deletes a node's personal parameters.
//   <root>/<namespace>/<name>/<campaign>/*.personal   handed over; a training pod mounts only this one directory
//   <version directory>/*.personal                    the agent's copy, bound to the digest and deleted with the version
import { chmod, readdir, rm, rmdir, stat, unlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import {
  encodePersonalFile,
  formatPersonalFileName,
  listPersonalFiles,
  type PersonalFile,
} from '#edge-agent/state-dir/personal-file.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { getErrorMessage } from '#util/errors.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { writeDurably } from '#util/files/durable.ts'
import { listDirectory } from '#util/files/records.ts'

import { isObjectName, type ModelStore } from '../store/store.ts'
import type { ModelName } from '../store/verify.ts'
import { type PersonalSource, readPersonalParameters } from './read-parameters.ts'
import { PersonalError } from './reasons.ts'

/** Marks the directory of a campaign that has had an active version on this node. */
const SERVED = '.served'
/** The same period after which a campaign's work directory is removed. */
const KEEP_MS = 30 * 86_400_000

export interface Found {
  /** In order of preference: a handed-over file that is newer than the copy, then the copy. */
  readonly sources: readonly (PersonalSource & { readonly isCopy: boolean })[]
  readonly problem?: PersonalError | undefined
}

export class PersonalStore {
  readonly #root: string
  readonly #versions: ModelStore

  constructor(root: string, versions: ModelStore) {
    this.#root = root
    this.#versions = versions
  }

  /** False on a node that has never run a campaign with personalized serving. */
  async isUsed(): Promise<boolean> {
    return (await listDirectory(this.#root)).length > 0
  }

  /** Finds the node's parameters as of the version's round. Never rejects. */
  async find(manifest: ModelVersionManifest): Promise<Found> {
    const dir = this.#getDir(manifest)
    if (dir === undefined) return { sources: [] }
    const sources = []
    try {
      const copy = await this.#findCopy(manifest)
      if (copy) sources.push({ ...copy, isCopy: true })
      const file = selectFile(await listPersonalFiles(dir), manifest.round ?? 0)
      if (file && file.round > (copy?.round ?? 0))
        sources.unshift({ path: join(dir, file.name), round: file.round, isCopy: false })
      return { sources }
    } catch (error) {
      const unreadable = new PersonalError('ParametersUnreadable', getErrorMessage(error))
      return { sources, problem: error instanceof PersonalError ? error : unreadable }
    }
  }

  /** Validates a handed-over file and stores it with the version, in place of an older copy. */
  async copy(manifest: ModelVersionManifest, source: PersonalSource): Promise<void> {
    const stored = await this.#versions.find(manifest)
    if (!stored) return
    const personal = await readPersonalParameters(source, manifest)
    const older = await listPersonalFiles(stored.folder)
    const name = formatPersonalFileName({ round: source.round, previous: 0 })
    const bytes = encodePersonalFile({ ...personal, versionDigest: manifest.model.digest })
    await writeDurably(join(stored.folder, name), bytes)
    await chmod(join(stored.folder, name), 0o600)
    for (const file of older)
      if (file.name !== name) await rm(join(stored.folder, file.name), { force: true })
  }

  /** Lets `sweep` delete the campaign's files as soon as none of its versions is stored. */
  async markServed(manifest: ModelVersionManifest): Promise<void> {
    const dir = this.#getDir(manifest)
    // The exclusive flag does not follow a symbolic link. The marker or the directory may exist or not.
    if (dir !== undefined) await writeFile(join(dir, SERVED), '', { flag: 'wx' }).catch(() => undefined)
  }

  async remove(model: ModelName): Promise<void> {
    for (const campaign of await listDirectory(this.#getModelDir(model)))
      await emptyDir(join(this.#getModelDir(model), campaign))
  }

  /** Deletes the files of campaigns without a stored version, once they have been served or are long unused. */
  async sweep(storedCampaigns: ReadonlySet<string>, nowMs: number): Promise<void> {
    for (const namespace of await listDirectory(this.#root)) {
      for (const name of await listDirectory(join(this.#root, namespace))) {
        const modelDir = this.#getModelDir({ namespace, name })
        const unused = (await listDirectory(modelDir)).filter((campaign) => !storedCampaigns.has(campaign))
        for (const campaign of unused) await sweepDir(join(modelDir, campaign), nowMs)
      }
    }
  }

  async #findCopy(manifest: ModelVersionManifest): Promise<PersonalSource | undefined> {
    const stored = await this.#versions.find(manifest)
    const [file] = stored ? await listPersonalFiles(stored.folder) : []
    return stored && file && { path: join(stored.folder, file.name), round: file.round }
  }

  #getDir(manifest: ModelVersionManifest): string | undefined {
    const { namespace, name, campaign = '' } = manifest
    return [namespace, name, campaign].every(isObjectName)
      ? join(this.#getModelDir(manifest), campaign)
      : undefined
  }

  #getModelDir({ namespace, name }: ModelName): string {
    return join(this.#root, namespace, name)
  }
}

/** Returns the newest file up to `round`. Throws if a newer one up to `round` has been deleted. */
function selectFile(files: readonly PersonalFile[], round: number): PersonalFile | undefined {
  const file = files.find((each) => each.round <= round)
  const next = files.findLast((each) => each.round > round)
  if (!next || next.previous === (file?.round ?? 0)) return file
  throw new PersonalError(
    'ParametersExpired',
    `the version is from round ${round}, but the training pod has since deleted the parameters of that round`,
  )
}

async function sweepDir(dir: string, nowMs: number): Promise<void> {
  const stats = await stat(dir).catch(ignoreMissing)
  if (!stats?.isDirectory()) return
  const isExpired = nowMs - stats.mtimeMs >= KEEP_MS
  if (isExpired || (await readdir(dir)).includes(SERVED)) await emptyDir(dir)
  if (isExpired) await rmdir(dir).catch(() => undefined)
}

/** A running pod may have mounted the directory, so it stays. Never descends: the pod could swap in a link. */
async function emptyDir(dir: string): Promise<void> {
  for (const name of await listDirectory(dir)) await unlink(join(dir, name)).catch(() => undefined)
}
