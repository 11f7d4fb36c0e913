// What a node remembers about its files between rounds and restarts: their index, which of them it has trained on, and
// their decoded records. It holds hashes of names, not names. If the disk fails, the first two are kept in memory.
import { join } from 'node:path'

import type { RecordCache } from '#util/cache/record-cache.ts'
import { readArrayFile, toFloat64s, writeArrayFile } from '#util/files/array-file.ts'

import { FileIndex, IndexHeader } from './file-index.ts'

export interface StoreOptions {
  /** Without it, nothing survives the process. */
  readonly stateDir?: string | undefined
  readonly cache?: RecordCache | undefined
  /** Other data sets use the cache too, so records of unknown files must stay. */
  readonly sharesCache?: boolean
}

const INDEX_FILE = 'files.index'
const TRAINED_FILE = 'trained.index'

export class FileStore {
  readonly cache: RecordCache | undefined
  readonly sharesCache: boolean
  readonly #dir: string | undefined
  readonly #unsaved = new Set<string>()
  #index: FileIndex | undefined
  #trained: Float64Array | undefined
  #isPinned = false

  constructor({ stateDir, cache, sharesCache = false }: StoreOptions = {}) {
    this.#dir = stateDir
    this.cache = cache
    this.sharesCache = sharesCache
  }

  /** Whether this process has used the indexed files for a job. */
  get isPinned(): boolean {
    return this.#isPinned
  }

  get hasUnsaved(): boolean {
    return this.#unsaved.size > 0
  }

  async loadIndex(source: string): Promise<FileIndex | undefined> {
    if (!this.#index) {
      const stored = await this.#read(INDEX_FILE)
      const header = IndexHeader.safeParse(stored?.header).data
      this.#index = stored && header && new FileIndex(header, stored.bytes)
    }
    return this.#index?.header.source === source ? this.#index : undefined
  }

  async saveIndex(index: FileIndex): Promise<void> {
    this.#index = index
    await this.#write(INDEX_FILE, index.header, index.bytes)
  }

  /** Fixes the indexed files as those of the round. A read that failed is not pinned, so that added files can mend it. */
  async pinIndex(round: number | undefined): Promise<void> {
    this.#isPinned = true
    if (!this.#index || round === undefined || round === this.#index.header.round) return
    this.#index.header.round = round
    await this.saveIndex(this.#index)
  }

  /** Returns the sorted hashes of the names and contents that were trained on. */
  async loadTrained(): Promise<Float64Array> {
    return (this.#trained ??= toFloat64s((await this.#read(TRAINED_FILE))?.bytes))
  }

  async saveTrained(hashes: Float64Array): Promise<void> {
    if (hashes === this.#trained && !this.#unsaved.has(TRAINED_FILE)) return
    this.#trained = hashes
    await this.#write(TRAINED_FILE, {}, hashes)
  }

  async #read(name: string): ReturnType<typeof readArrayFile> {
    return this.#dir === undefined ? undefined : await readArrayFile(join(this.#dir, name))
  }

  async #write(name: string, header: object, values: ArrayBufferView): Promise<void> {
    if (this.#dir === undefined) return
    try {
      await writeArrayFile(join(this.#dir, name), header, values)
      this.#unsaved.delete(name)
    } catch {
      this.#unsaved.add(name)
    }
  }
}
