// Gets the records of a data set's files: from the cache, or else by decoding them into it.
import { createHash } from 'node:crypto'

import { type RecordCache, getStoredBytes } from '#util/cache/record-cache.ts'
import { collectGarbage } from '#util/process/memory.ts'

import type { Decoded } from '../media/preprocessor.ts'
import type { EncodedFiles } from './encoded-files.ts'
import { DIGEST_BYTES, type FileIndex, computeFileDigest, toContentHash } from './file-index.ts'
import { HashMap } from './hash.ts'
import type { SampleCodec, FileVerdict } from './sample-codec.ts'

/** One file decodes in a library thread while another is resized. More would only add memory. */
const CONCURRENCY = 2
const CODEC_KEY_BYTES = 8
/** V8 does not see the native memory of finished decoders, and would let it pile up over a long pass. */
const FILES_PER_COLLECTION = 1024

export interface RecordOptions {
  readonly codec: SampleCodec
  readonly cache: RecordCache | undefined
  /** Called for each usable file that is decoded. */
  readonly onDecode?: ((bytes: Uint8Array, decoded: Decoded) => void) | undefined
}

export class Records {
  readonly files: EncodedFiles
  readonly index: FileIndex
  readonly codec: SampleCodec
  readonly #options: RecordOptions
  /** A digest, and then a hash of the codec. */
  readonly #key = Buffer.alloc(DIGEST_BYTES + CODEC_KEY_BYTES)
  readonly #record: Uint8Array
  #loads = 0

  constructor(files: EncodedFiles, index: FileIndex, options: RecordOptions) {
    this.files = files
    this.index = index
    this.codec = options.codec
    this.#options = options
    this.#record = new Uint8Array(options.codec.recordBytes)
    createHash('sha256').update(options.codec.id).digest().copy(this.#key, DIGEST_BYTES)
  }

  /** The disk space that the records of `count` files need. */
  measure(count: number): number {
    return count * getStoredBytes(this.codec.recordBytes)
  }

  /** The record is overwritten by the next call of any method. */
  getCached(file: number): Uint8Array | undefined {
    return this.#getByDigest(this.index.getDigest(file))
  }

  /** Reads the file. If it is usable, sets its digest and passes its record to `use`, which must not keep it. */
  async load(file: number, use?: (record: Uint8Array) => void): Promise<FileVerdict> {
    const { codec, cache, onDecode } = this.#options
    if (++this.#loads % FILES_PER_COLLECTION === 0) collectGarbage()
    const content = await this.files.read(file)
    if (typeof content === 'string') return { reason: content }
    const digest = computeFileDigest(content)
    // A copy or a renamed file is already cached.
    let record = this.#getByDigest(digest)
    if (!record) {
      const decoded = await codec.decode(content)
      if (!('record' in decoded)) return decoded
      record = decoded.record
      cache?.put(this.#toKey(digest), record)
      onDecode?.(content.bytes, decoded)
    }
    this.index.getDigest(file).set(digest)
    use?.(record)
    return codec.describe(record)
  }

  /** Deletes the records of all content that the index lacks, and of other codecs. */
  purge(): void {
    const wanted = new HashMap(this.index.count)
    for (let file = 0; file < this.index.count; file++) wanted.set(this.index.getContentHash(file), file)
    const codec = this.#key.subarray(DIGEST_BYTES)
    this.#options.cache?.retain(
      (key) => codec.equals(key.subarray(DIGEST_BYTES)) && wanted.get(toContentHash(key)) !== undefined,
    )
  }

  #getByDigest(digest: Buffer): Uint8Array | undefined {
    const cache = this.#options.cache
    const key = this.#toKey(digest)
    // `has` is far cheaper than a miss, which throws internally.
    return cache?.has(key) && cache.get(key, this.#record) ? this.#record : undefined
  }

  #toKey(digest: Buffer): Buffer {
    digest.copy(this.#key)
    return this.#key
  }
}

/** Runs `work` on a few items at a time. After an error it starts no more, and waits for the running ones. */
export async function forEachFile(
  items: Iterable<number>,
  work: (item: number) => Promise<void>,
): Promise<void> {
  const waiting = items[Symbol.iterator]()
  const errors: unknown[] = []
  const run = async (): Promise<void> => {
    for (let next = waiting.next(); !next.done && errors.length === 0; next = waiting.next())
      await work(next.value).catch((error: unknown) => errors.push(error))
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, run))
  if (errors.length > 0) throw errors[0]
}
