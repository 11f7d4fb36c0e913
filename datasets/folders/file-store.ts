// What a node remembers about its files between rounds and restarts: their index, which of them it has trained on, and
// their decoded records. It holds hashes of names, not names. If the disk fails, the first two are kept in memory.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'

import * as z from 'zod'

import type { RecordCache } from '#lib/cache/record-cache.ts'
import { writeDurably } from '#lib/files/durable.ts'
import { retryOnFullDisk } from '#lib/files/reclaim-space.ts'

import { FileIndex, IndexHeader } from './file-index.ts'

export interface StoreOptions {
  /** Without it, nothing survives the process. */
  readonly stateDir?: string | undefined
  readonly cache?: RecordCache | undefined
  /** Other data sets use the cache too, so records of unknown files must stay. */
  readonly sharesCache?: boolean
}

const [INDEX_FILE, TRAINED_FILE] = ['files.index', 'trained.index']
/** A file is a line of JSON, padded to a multiple of 8 bytes, and then little-endian arrays. */
const Envelope = z.object({ formatVersion: z.literal(1), crc32: z.int(), header: z.unknown() })
const LINE_FEED = 0x0a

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
    if (this.#trained) return this.#trained
    const { buffer, byteOffset, length } = (await this.#read(TRAINED_FILE))?.bytes ?? new Uint8Array()
    return (this.#trained = new Float64Array(buffer, byteOffset, Math.floor(length / 8)))
  }

  async saveTrained(hashes: Float64Array): Promise<void> {
    if (hashes === this.#trained && !this.#unsaved.has(TRAINED_FILE)) return
    this.#trained = hashes
    await this.#write(TRAINED_FILE, {}, new Uint8Array(hashes.buffer, hashes.byteOffset, hashes.byteLength))
  }

  /** Treats a damaged file, or one in another format, as absent. */
  async #read(name: string): Promise<{ header: unknown; bytes: Uint8Array } | undefined> {
    if (this.#dir === undefined) return undefined
    try {
      const file = await readFile(join(this.#dir, name))
      const start = file.indexOf(LINE_FEED) + 1
      const envelope = Envelope.parse(JSON.parse(file.toString('utf8', 0, start)))
      const bytes = file.subarray(start)
      if (crc32(bytes) !== envelope.crc32) return undefined
      return { header: envelope.header, bytes: bytes.byteOffset % 8 === 0 ? bytes : Uint8Array.from(bytes) }
    } catch {
      return undefined
    }
  }

  async #write(name: string, header: object, bytes: Uint8Array): Promise<void> {
    if (this.#dir === undefined) return
    const path = join(this.#dir, name)
    const line = JSON.stringify({ formatVersion: 1, crc32: crc32(bytes), header })
    const padding = ' '.repeat(7 - (Buffer.byteLength(line) % 8))
    const content = Buffer.concat([Buffer.from(`${line}${padding}\n`), bytes])
    try {
      await retryOnFullDisk(() => writeDurably(path, content))
      this.#unsaved.delete(name)
    } catch {
      this.#unsaved.add(name)
    }
  }
}
