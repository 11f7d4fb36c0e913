// Keeps unfinished downloads of sources between retries and across restarts, and removes those that nobody resumes.
import { join } from 'node:path'
import { computeDigest, digestHex } from '#util/digest.ts'
import { listDirectory, makeDirectory, removeTree } from '#util/files/records.ts'

/** Retries come at least once a minute, so a download that rests this long belongs to a deleted or changed source. */
const ABANDONED_MS = 15 * 60_000

export interface DownloadSlot {
  readonly path: string
  /** `keep` leaves the files for the next download with the same key. */
  release(keep: boolean): Promise<void>
}

export class DownloadDirectory {
  readonly #root: string
  readonly #abandonedMs: number
  readonly #inUse = new Set<string>()
  readonly #timers = new Map<string, NodeJS.Timeout>()

  private constructor(root: string, abandonedMs: number) {
    this.#root = root
    this.#abandonedMs = abandonedMs
  }

  static async open(root: string, abandonedMs = ABANDONED_MS): Promise<DownloadDirectory> {
    const directory = new DownloadDirectory(root, abandonedMs)
    for (const name of await listDirectory(root)) directory.#removeLater(name)
    return directory
  }

  /** Only a download with the same key sees the slot's bytes. Concurrent ones get separate slots. */
  async acquire(key: readonly string[]): Promise<DownloadSlot> {
    const hash = digestHex(computeDigest(Buffer.from(JSON.stringify(key))))
    let index = 0
    while (this.#inUse.has(`${hash}-${index}`)) index += 1
    const name = `${hash}-${index}`
    this.#inUse.add(name)
    clearTimeout(this.#timers.get(name))
    this.#timers.delete(name)
    const release = async (keep: boolean): Promise<void> => {
      if (!keep) return this.#remove(name)
      this.#inUse.delete(name)
      this.#removeLater(name)
    }
    await makeDirectory(join(this.#root, name)).catch(async (error: unknown) => {
      await release(true)
      throw error
    })
    return { path: join(this.#root, name, 'model'), release }
  }

  #removeLater(name: string): void {
    const remove = (): void => {
      this.#remove(name).catch(() => undefined)
    }
    const timer = setTimeout(remove, this.#abandonedMs)
    this.#timers.set(name, timer.unref())
  }

  async #remove(name: string): Promise<void> {
    this.#timers.delete(name)
    this.#inUse.add(name)
    await removeTree(join(this.#root, name)).catch(() => this.#removeLater(name))
    this.#inUse.delete(name)
  }
}
