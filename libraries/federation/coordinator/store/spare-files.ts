// Keeps the files of merged updates as spares. Overwriting a spare is cheaper than creating a file, because its blocks
// are allocated and cached. Spares never add to disk usage: an upload that finds no spare of its size deletes one
// spare. All spares are deleted when the disk is full and at startup.
import { join } from 'node:path'
import { MAX_CHUNK_BYTES } from '#federation/wire/protocol.ts'
import { rename, rm } from '#util/files/calls.ts'
import { makeDirectory, getFileSize, temporaryPath } from '#util/files/records.ts'
import { registerReclaimer } from '#util/files/reclaim-space.ts'

/** Smaller files are not worth recycling. */
const MIN_FILE_BYTES = 64 * 1024
const MAX_POOL_BYTES = 1024 * 1024 * 1024

export class SpareFiles {
  readonly #directory: string
  /** Maps the path of each spare file to its size. The oldest file comes first. */
  readonly #spares = new Map<string, number>()
  #bytes = 0

  constructor(root: string) {
    this.#directory = join(root, 'spares')
  }

  async open(): Promise<void> {
    await makeDirectory(this.#directory)
    registerReclaimer(async () => this.drop())
  }

  /** Moves a file into the pool, or deletes it if it cannot be reused. */
  async discard(path: string): Promise<void> {
    const size = (await getFileSize(path)) ?? 0
    // Larger updates arrive in several requests, which never use a spare.
    const isReusable = size >= MIN_FILE_BYTES && size <= MAX_CHUNK_BYTES
    if (!isReusable || this.#bytes + size > MAX_POOL_BYTES) {
      await rm(path, { force: true })
      return
    }
    // Add the size before awaiting, because `discard` and `take` run concurrently.
    this.#bytes += size
    const spare = temporaryPath(join(this.#directory, 'file'))
    try {
      await rename(path, spare)
      this.#spares.set(spare, size)
    } catch (error) {
      this.#bytes -= size
      throw error
    }
  }

  async drop(): Promise<void> {
    const all = [...this.#spares]
    this.#spares.clear()
    // Subtract instead of resetting to 0, because a concurrent `discard` has already counted its file.
    for (const [, bytes] of all) this.#bytes -= bytes
    for (const [spare] of all) await rm(spare, { force: true })
  }

  /** Moves a spare of exactly this size to `path`, or returns false. The file's content is arbitrary. */
  async take(size: number, path: string): Promise<boolean> {
    if (size < MIN_FILE_BYTES) return false
    const all = [...this.#spares]
    const fitting = all.find(([, bytes]) => bytes === size)
    const [spare, bytes] = fitting ?? all[0] ?? []
    if (spare === undefined || bytes === undefined) return false
    this.#spares.delete(spare)
    this.#bytes -= bytes
    if (fitting) await rename(spare, path)
    else await rm(spare, { force: true })
    return fitting !== undefined
  }
}
