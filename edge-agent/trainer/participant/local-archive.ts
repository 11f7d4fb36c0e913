// Keeps the node's local parameters (LocalParameters) beyond their campaign, by the global parameters that they were
// evaluated with. A published version has only untrained ones, so any later model would look better than it.
import { copyFile, rename, rm, stat, utimes } from 'node:fs/promises'
import { basename, join } from 'node:path'

import { fsyncPath } from '#util/files/durable.ts'
import { getFileSize, listDirectory, makeDirectory, temporaryPath } from '#util/files/records.ts'

/** The node does not learn which round is published last, so it keeps many. It always keeps those in use. */
const MAX_FILES = 200
const MAX_BYTES = 64 * 1024 * 1024

export class LocalArchive {
  readonly #dir: string

  /** The files are flat float32 vectors, so the directory's name has the format version. */
  constructor(historyDir: string) {
    this.#dir = join(historyDir, 'local-parameters.v1')
  }

  /**
   * Stores `local`, and returns the file that belongs to each of the earlier parameters, if there is one.
   * @param global the path of a blob, which is named after its digest
   * @param earlier digests of global parameters, in hexadecimal
   */
  async exchange(local: string, global: string, earlier: readonly string[]): Promise<(string | undefined)[]> {
    const path = join(this.#dir, basename(global))
    const wanted = earlier.map((name) => join(this.#dir, name))
    const { size, mtime } = await stat(local)
    await makeDirectory(this.#dir)
    const temporary = temporaryPath(path)
    await copyFile(local, temporary)
    await fsyncPath(temporary)
    await rename(temporary, path)
    const needed = [path, ...wanted]
    await this.#prune(needed, Math.min(MAX_FILES, Math.floor(MAX_BYTES / size)) - needed.length)
    return await Promise.all(
      wanted.map(async (file) => {
        // Another size means that the campaign keeps other parameters local.
        if ((await getFileSize(file)) !== size) return undefined
        // A version's file must also outlast the rounds that later campaigns add.
        await utimes(file, mtime, mtime)
        return file
      }),
    )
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
