// The file of an upload. Its length is the resume offset, even after a crash. A recycled file starts at full length, so
// it keeps a temporary name until it is complete or truncated to the bytes received.
import { constants } from 'node:fs'
import { open, rename, rm, type FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { fsyncPath, syncOrTruncate } from '#util/files/durable.ts'
import { getFileSize, temporaryPath } from '#util/files/records.ts'
import type { SpareFiles } from '../store/spare-files.ts'

export interface SpoolOptions {
  readonly path: string
  /** The size of the update. Set only if this request carries the whole update. */
  readonly whole: number | undefined
  readonly spares: SpareFiles
}

export class SpoolFile {
  readonly handle: FileHandle
  /** Bytes of the update already in the file when it was opened. */
  readonly size: number
  readonly #path: string
  #temporary: string | undefined

  static async open({ path, whole, spares }: SpoolOptions): Promise<SpoolFile> {
    const isNew = (await getFileSize(path)) === undefined
    const temporary = temporaryPath(path)
    if (isNew && whole !== undefined && (await spares.take(whole, temporary))) {
      return new SpoolFile(path, await open(temporary, constants.O_RDWR), { size: 0, temporary })
    }
    const handle = await open(path, constants.O_RDWR | constants.O_CREAT)
    return new SpoolFile(path, handle, { size: (await handle.stat()).size })
  }

  private constructor(path: string, handle: FileHandle, state: { size: number; temporary?: string }) {
    this.#path = path
    this.handle = handle
    this.size = state.size
    this.#temporary = state.temporary
  }

  /** Fsyncs a new file's directory entry. Can run while the body is being received. */
  async syncDirectory(): Promise<void> {
    if (this.size === 0 && this.#temporary === undefined) await fsyncPath(dirname(this.#path))
  }

  /** Makes the file durable under its final name. `size` is the number of bytes received. */
  async finish(size: number): Promise<void> {
    await syncOrTruncate(this.handle)
    await this.#rename(size)
  }

  /** Keeps the `size` bytes received so far for the next request. */
  async keepPartial(size: number): Promise<void> {
    if (this.#temporary === undefined) return
    await this.handle.truncate(size)
    await this.handle.sync()
    await this.#rename(size)
  }

  async close(): Promise<void> {
    await this.handle.close()
    if (this.#temporary !== undefined) await rm(this.#temporary, { force: true })
  }

  async #rename(size: number): Promise<void> {
    if (this.#temporary === undefined) return
    if ((await this.handle.stat()).size !== size) throw new Error(`${this.#path} is not ${size} bytes long`)
    await rename(this.#temporary, this.#path)
    this.#temporary = undefined
    await fsyncPath(dirname(this.#path))
  }
}
