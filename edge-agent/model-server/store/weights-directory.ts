// Provides the active safetensors version of each model to the user's own server, which mounts the model's directory.
//   <root>/<namespace>/<name>/<version>-<16 hex>/{model.safetensors,manifest.json,version}
//   <root>/<namespace>/<name>/current      a relative symlink to the active directory; replaced atomically
// `current` only ever names a complete directory. Files are hard links into the store and are never changed in place.
// The tree is apart from the store, so that a server sees no staged version and no state of the agent.
import { chmod, link, mkdir, readlink, rename, rm, stat, symlink } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'

import { CURRENT_LINK } from '#federation/artifact/model-format.ts'
import { fsyncPath, writeDurably } from '#util/files/durable.ts'
import { getFileSize, listDirectory } from '#util/files/records.ts'

import type { ModelIdentity, ModelName } from './verify.ts'

const DIR_MODE = 0o755
const FILE_MODE = 0o644

export class WeightsDirectory {
  readonly #root: string

  constructor(root: string) {
    this.#root = root
  }

  /**
   * Writes nothing if the version is already provided, so that a restart works on a full or read-only disk.
   * @param files verified files of one version's directory in the store
   */
  async provide(model: ModelIdentity, name: string, files: readonly string[]): Promise<void> {
    const folder = this.#folder(model)
    const versionFolder = join(folder, name)
    await mkdir(versionFolder, { recursive: true })
    for (const file of files) await linkFile(file, join(versionFolder, basename(file)))
    const versionFile = join(versionFolder, 'version')
    if (!(await getFileSize(versionFile))) await writeDurably(versionFile, `${model.version}\n`)
    await addMode(versionFile, FILE_MODE)
    const parents = [folder, dirname(folder), this.#root]
    for (const dir of [versionFolder, ...parents]) await addMode(dir, DIR_MODE)
    const current = join(folder, CURRENT_LINK)
    const before = await readlink(current).catch(() => undefined)
    if (before === name) return
    for (const dir of [versionFolder, ...parents]) await fsyncPath(dir)
    // The previous directory stays, because a server may have resolved the link without opening the files yet.
    await replace(current, async (temporary) => await symlink(name, temporary))
    await removeEntries(folder, [CURRENT_LINK, name, before])
  }

  /** Keeps the empty directory: a pod's mount would not show a directory that was deleted and created again. */
  async withdraw(model: ModelName): Promise<void> {
    const folder = this.#folder(model)
    await rm(join(folder, CURRENT_LINK), { force: true })
    await removeEntries(folder, [])
  }

  #folder({ namespace, name }: ModelName): string {
    return join(this.#root, namespace, name)
  }
}

async function linkFile(source: string, target: string): Promise<void> {
  await addMode(source, FILE_MODE)
  const { ino } = await stat(source, { bigint: true })
  if ((await stat(target, { bigint: true }).catch(() => undefined))?.ino === ino) return
  await replace(target, async (temporary) => await link(source, temporary))
}

async function replace(path: string, create: (temporary: string) => Promise<void>): Promise<void> {
  const temporary = join(dirname(path), `.${basename(path)}.writing`)
  await rm(temporary, { force: true })
  await create(temporary)
  await rename(temporary, path)
  await fsyncPath(dirname(path))
}

/** The server runs as another user, whatever the agent's umask is. */
async function addMode(path: string, wanted: number): Promise<void> {
  const { mode } = await stat(path)
  if ((mode & wanted) !== wanted) await chmod(path, mode | wanted)
}

async function removeEntries(folder: string, kept: readonly (string | undefined)[]): Promise<void> {
  for (const entry of await listDirectory(folder))
    if (!kept.includes(entry)) await rm(join(folder, entry), { recursive: true, force: true })
}
