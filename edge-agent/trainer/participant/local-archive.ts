// Keeps the node's local parameters (LocalParameters) beyond their campaign, by the global parameters that they were
// evaluated with. A published version has only untrained ones, so any later model would look better than it.
import { copyFile, rename, rm, stat, utimes } from 'node:fs/promises'
import { basename, join } from 'node:path'

import { fsyncPath } from '#util/files/durable.ts'
import { getFileSize, listDirectory, makeDirectory, temporaryPath } from '#util/files/records.ts'

/** The node does not learn which round was published, so it keeps many. It always keeps the base and the newest. */
const MAX_FILES = 200
const MAX_BYTES = 64 * 1024 * 1024
const MIN_FILES = 2

export class LocalArchive {
  readonly #dir: string

  /** The files are flat float32 vectors, so the directory's name has the format version. */
  constructor(historyDir: string) {
    this.#dir = join(historyDir, 'local-parameters.v1')
  }

  /**
   * Stores `local`, and returns the file that belongs to the base version, if there is one.
   * @param global the path of a blob, which is named after its digest
   * @param base the digest of the base version's parameters, in hexadecimal
   */
  async exchange(local: string, global: string, base: string): Promise<string | undefined> {
    const path = join(this.#dir, basename(global))
    const ofBase = join(this.#dir, base)
    const { size, mtime } = await stat(local)
    await makeDirectory(this.#dir)
    const temporary = temporaryPath(path)
    await copyFile(local, temporary)
    await fsyncPath(temporary)
    await rename(temporary, path)
    // Another size means that the campaign keeps other parameters local.
    const isKnown = (await getFileSize(ofBase)) === size
    // The base version's file must also outlast the rounds that later campaigns add.
    if (isKnown) await utimes(ofBase, mtime, mtime)
    await this.#prune([path, ofBase], Math.min(MAX_FILES, Math.floor(MAX_BYTES / size)) - MIN_FILES)
    return isKnown ? ofBase : undefined
  }

  async #prune(needed: readonly string[], spare: number): Promise<void> {
    const paths = (await listDirectory(this.#dir))
      .map((name) => join(this.#dir, name))
      .filter((path) => !needed.includes(path))
    if (paths.length <= spare) return
    const files = await Promise.all(paths.map(async (path) => ({ path, usedMs: (await stat(path)).mtimeMs })))
    for (const { path } of files.sort((a, b) => b.usedMs - a.usedMs).slice(Math.max(0, spare)))
      await rm(path, { force: true })
  }
}
