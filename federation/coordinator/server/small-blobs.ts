// Short-lived cache of small blobs. Thousands of nodes fetch the same graph descriptor within seconds, and opening its
// file each time costs more than sending it.
import type { BlobStore } from '../store/blobs.ts'

const LARGEST_BYTES = 64 * 1024
const MOST_KEPT = 64
const KEPT_MS = 1_000

type Store = Pick<BlobStore, 'size' | 'read' | 'sweeps'>

export interface FoundBlob {
  readonly size: number
  /** Absent for large blobs. */
  readonly bytes?: Buffer
}

export class SmallBlobs {
  readonly #store: Store
  readonly #kept = new Map<string, Promise<FoundBlob | undefined>>()
  #sweeps = 0

  constructor(store: Store) {
    this.#store = store
  }

  async find(digest: string): Promise<FoundBlob | undefined> {
    // Invalidate after every sweep, so that a deleted blob is never served.
    if (this.#sweeps !== this.#store.sweeps) this.#kept.clear()
    this.#sweeps = this.#store.sweeps
    const kept = this.#kept.get(digest)
    if (kept) return await kept
    const reading = this.#read(digest)
    if (this.#kept.size >= MOST_KEPT) return await reading
    this.#kept.set(digest, reading)
    const forget = (): boolean => this.#kept.delete(digest)
    const found = await reading.catch(() => undefined)
    if (found?.bytes) setTimeout(forget, KEPT_MS).unref()
    else forget()
    return await reading
  }

  async #read(digest: string): Promise<FoundBlob | undefined> {
    const size = await this.#store.size(digest)
    if (size === undefined) return undefined
    return size > LARGEST_BYTES ? { size } : { size, bytes: await this.#store.read(digest) }
  }
}
