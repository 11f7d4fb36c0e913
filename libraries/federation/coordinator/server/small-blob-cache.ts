// Short-lived cache of small blobs. Thousands of nodes fetch the same graph descriptor within seconds, and opening its
// file each time costs more than sending it.
import type { BlobStore } from '../store/blobs.ts'

const MAX_BLOB_BYTES = 64 * 1024
const MAX_ENTRIES = 64
const TTL_MS = 1_000

type Store = Pick<BlobStore, 'size' | 'read' | 'sweeps'>

export interface FoundBlob {
  readonly size: number
  /** Absent for large blobs. */
  readonly bytes?: Buffer
}

export class SmallBlobCache {
  readonly #store: Store
  readonly #entries = new Map<string, Promise<FoundBlob | undefined>>()
  #sweeps = 0

  constructor(store: Store) {
    this.#store = store
  }

  async find(digest: string): Promise<FoundBlob | undefined> {
    // Invalidate after every sweep, so that a deleted blob is never served.
    if (this.#sweeps !== this.#store.sweeps) this.#entries.clear()
    this.#sweeps = this.#store.sweeps
    const cached = this.#entries.get(digest)
    if (cached) return await cached
    const reading = this.#read(digest)
    if (this.#entries.size >= MAX_ENTRIES) return await reading
    this.#entries.set(digest, reading)
    const evict = (): boolean => this.#entries.delete(digest)
    const found = await reading.catch(() => undefined)
    if (found?.bytes) setTimeout(evict, TTL_MS).unref()
    else evict()
    return await reading
  }

  async #read(digest: string): Promise<FoundBlob | undefined> {
    const size = await this.#store.size(digest)
    if (size === undefined) return undefined
    return size > MAX_BLOB_BYTES ? { size } : { size, bytes: await this.#store.read(digest) }
  }
}
