// Stores immutable blobs by digest. `sweep()` deletes blobs that no record references. To protect a new blob until its
// record is saved, a writer calls `hold()`, which blocks all sweeps. A slow writer calls `pin()` instead.
import { createHash, type Hash } from 'node:crypto'
import { readdirSync, rmSync } from 'node:fs'
import { open, readFile, rename, rm, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import type { BlobReference } from '#federation/wire/blob-files.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { writeFully } from '#federation/wire/transfer/receive-body.ts'
import { computeFileDigest } from '#util/digest.ts'
import type { CompilerOutput } from '../compiler.ts'
import { makeDirectory, getFileSize, temporaryPath } from '#util/files/records.ts'
import { retryOnFullDisk } from '#util/files/reclaim-space.ts'

export type { BlobReference }

export class BlobStore {
  readonly #directory: string
  readonly #pins = new Set<{ readonly digest: string }>()
  #holders = 0
  #sweepWaiting: (() => void) | undefined
  #sweeps = 0

  constructor(root: string) {
    this.#directory = join(root, 'blobs', 'sha256')
  }

  /** The number of sweeps so far. Caches must be invalidated when this number changes. */
  get sweeps(): number {
    return this.#sweeps
  }

  async open(): Promise<void> {
    await makeDirectory(this.#directory)
  }

  path(digest: string): string {
    return join(this.#directory, digest.slice('sha256:'.length))
  }

  async size(digest: string): Promise<number | undefined> {
    return getFileSize(this.path(digest))
  }

  async read(digest: string): Promise<Buffer> {
    return readFile(this.path(digest))
  }

  /** Stores bytes, or moves a file into the store. */
  async put(output: CompilerOutput): Promise<BlobReference> {
    if (!('path' in output)) return this.write(async (write) => write(output))
    const digest = await computeFileDigest(output.path)
    await fsyncPath(output.path)
    await rename(output.path, this.path(digest))
    await fsyncPath(this.#directory)
    return { digest, size: output.byteLength }
  }

  /** Streams a blob to disk. `beforeCommit` is called just before the blob becomes visible. */
  async write(
    produce: (write: (bytes: Uint8Array) => Promise<void>) => Promise<void>,
    beforeCommit: (blob: BlobReference) => void = () => undefined,
  ): Promise<BlobReference> {
    const temporary = temporaryPath(join(this.#directory, 'incoming'))
    const handle = await open(temporary, 'wx')
    try {
      const writer = new HashingWriter(handle)
      await produce((bytes) => writer.write(bytes))
      await handle.sync()
      await handle.close()
      const reference = writer.finish()
      beforeCommit(reference)
      await rename(temporary, this.path(reference.digest))
      await fsyncPath(this.#directory)
      return reference
    } catch (error) {
      await handle.close().catch(() => undefined)
      await rm(temporary, { force: true })
      throw error
    }
  }

  /** Protects the blob from sweeps until the returned function is called. */
  pin({ digest }: BlobReference): () => void {
    const pin = { digest }
    this.#pins.add(pin)
    return () => this.#pins.delete(pin)
  }

  /** Defers sweeps while `work` writes blobs and the record that references them. */
  async hold<T>(work: () => Promise<T>): Promise<T> {
    this.#holders += 1
    try {
      return await work()
    } finally {
      this.#holders -= 1
      if (this.#holders === 0) this.#sweepWaiting?.()
    }
  }

  /** Deletes all unreferenced blobs. If a `hold()` call is running, the deletion waits for it. */
  sweep(referenced: () => ReadonlySet<string>): void {
    this.#sweepWaiting = () => {
      this.#sweepWaiting = undefined
      this.#sweeps += 1
      const keep = new Set([...referenced(), ...[...this.#pins].map(({ digest }) => digest)])
      // Synchronous, so that no writer can call `hold` in the middle of the sweep.
      for (const name of readdirSync(this.#directory)) {
        if (/^[0-9a-f]{64}$/.test(name) && !keep.has(`sha256:${name}`)) rmSync(join(this.#directory, name))
      }
    }
    if (this.#holders === 0) this.#sweepWaiting()
  }
}

class HashingWriter {
  readonly #handle: FileHandle
  readonly #hash: Hash = createHash('sha256')
  #size = 0

  constructor(handle: FileHandle) {
    this.#handle = handle
  }

  async write(bytes: Uint8Array): Promise<void> {
    this.#hash.update(bytes)
    // On a full disk retry only this chunk, so that the producer does not have to restart.
    await retryOnFullDisk(async () => writeFully(this.#handle, [bytes], this.#size))
    this.#size += bytes.byteLength
  }

  finish(): BlobReference {
    return { digest: `sha256:${this.#hash.digest('hex')}`, size: this.#size }
  }
}
