// The directory that the pod shares with its trainer. The trainer can put anything there, and a link would resolve in
// this container, which has the token. So the directory is flat, links are never followed, and files are never reused.
import { constants } from 'node:fs'
import { type FileHandle, open, readdir, rename, unlink } from 'node:fs/promises'
import { join } from 'node:path'

import { retryOnFullDisk } from '#util/files/reclaim-space.ts'

import { InvalidResultError } from './failures.ts'

/** Tributary's own files, and those that it asks for. All other names belong to the trainer. */
const OWN_PREFIX = 'tributary-'

export class SharedFolder {
  readonly #path: string

  constructor(path: string) {
    this.#path = path
  }

  locate(name: string): string {
    return join(this.#path, name)
  }

  async list(): Promise<string[]> {
    return (await readdir(this.#path)).filter((name) => name.startsWith(OWN_PREFIX))
  }

  /** Replaces a file atomically, because a trainer that outlived this process's predecessor may be reading it. */
  async write(name: string, fill: (file: FileHandle) => Promise<unknown>): Promise<void> {
    const temporary = `${name}.writing`
    await retryOnFullDisk(async () => {
      await this.remove(temporary)
      await using file = await open(this.locate(temporary), 'wx')
      await fill(file)
    })
    await rename(this.locate(temporary), this.locate(name))
  }

  /**
   * Opens a file that the trainer wrote. Returns undefined if there is none.
   * @param field the task's field that names the file
   */
  async open(name: string, field: string): Promise<FileHandle | undefined> {
    const notRegular = new InvalidResultError(
      `${field} is not a readable regular file; links are not followed`,
    )
    // Without O_NONBLOCK, opening a named pipe would wait for a writer.
    const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK
    const file = await open(this.locate(name), flags).catch((error: unknown) => {
      const { code = '' } = error as NodeJS.ErrnoException
      if (code === 'ENOENT') return undefined
      throw ['ELOOP', 'ENXIO', 'EACCES'].includes(code) ? notRegular : error
    })
    if (!file || (await file.stat()).isFile()) return file
    await file.close()
    throw notRegular
  }

  /** Leaves a directory in place: the trainer could swap its entries for links during a recursive removal. */
  async remove(name: string): Promise<void> {
    await unlink(this.locate(name)).catch(() => undefined)
  }
}
