// The digest and verdict of each file, so that a restart reads and decodes nothing again. It takes 50 bytes per file.
import { createHash } from 'node:crypto'

import * as z from 'zod'

import { SKIP_REASONS, type SkipReason } from '#federation/wire/reports/skipped.ts'

import type { EncodedFile } from './encoded-files.ts'
import type { FileVerdict } from './sample-codec.ts'

export const DIGEST_BYTES = 32
/** Bytes per file: the hash of its name, its stamp, its digest and its verdict. */
const ENTRY_BYTES = 8 + 8 + DIGEST_BYTES + 2
/** A file that was not judged has this stamp, which equals no other. */
const NO_STAMP = NaN
const MAX_VERDICTS = 1000

export const IndexHeader = z.object({
  /** Identifies the data set and the codec. */
  source: z.string(),
  /** The round that uses exactly these files. Absent until they have been split. */
  round: z.int().optional(),
  verdicts: z.array(
    z.object({
      reason: z.enum(Object.keys(SKIP_REASONS) as SkipReason[]).optional(),
      detail: z.string().optional(),
    }),
  ),
})
export type IndexHeader = z.infer<typeof IndexHeader>

export class FileIndex {
  readonly header: IndexHeader
  readonly count: number
  /** All entries, as they are stored. */
  readonly bytes: Uint8Array
  /** The hash of each file's name. */
  readonly names: Float64Array
  readonly stamps: Float64Array
  readonly #digests: Buffer
  readonly #verdicts: Uint16Array

  /** @param bytes must start at a multiple of 8 in their buffer */
  constructor(header: IndexHeader, bytes: Uint8Array) {
    const { buffer, byteOffset: start } = bytes
    const count = Math.floor(bytes.length / ENTRY_BYTES)
    this.header = header
    this.count = count
    this.bytes = bytes
    this.names = new Float64Array(buffer, start, count)
    this.stamps = new Float64Array(buffer, start + 8 * count, count)
    this.#digests = Buffer.from(buffer, start + 16 * count, DIGEST_BYTES * count)
    this.#verdicts = new Uint16Array(buffer, start + (16 + DIGEST_BYTES) * count, count)
  }

  static create(source: string, count: number): FileIndex {
    const index = new FileIndex({ source, verdicts: [] }, new Uint8Array(count * ENTRY_BYTES))
    index.stamps.fill(NO_STAMP)
    return index
  }

  getDigest(file: number): Buffer {
    return this.#digests.subarray(file * DIGEST_BYTES, (file + 1) * DIGEST_BYTES)
  }

  /** The start of the digest, as a key for a HashMap. */
  getContentHash(file: number): number {
    return toContentHash(this.#digests, file * DIGEST_BYTES)
  }

  getVerdict(file: number): FileVerdict {
    return this.header.verdicts[this.#verdicts[file] as number] ?? {}
  }

  setVerdict(file: number, { reason, detail: given }: FileVerdict): void {
    const { verdicts } = this.header
    const detail = verdicts.length < MAX_VERDICTS ? given : undefined
    const known = verdicts.findIndex((verdict) => verdict.reason === reason && verdict.detail === detail)
    this.#verdicts[file] = known < 0 ? verdicts.push({ reason, detail }) - 1 : known
  }

  /** Makes the next scan read the file again. */
  forget(file: number): void {
    this.stamps[file] = NO_STAMP
  }

  copyEntry(file: number, from: FileIndex, entry: number): void {
    this.stamps[file] = from.stamps[entry] as number
    from.#digests.copy(this.#digests, file * DIGEST_BYTES, entry * DIGEST_BYTES, (entry + 1) * DIGEST_BYTES)
    this.setVerdict(file, from.getVerdict(entry))
  }
}

export function toContentHash(digest: Buffer, start = 0): number {
  return digest.readUIntLE(start, 6)
}

/** SHA-256 of the file, followed by its mask. */
export function computeFileDigest({ bytes, mask }: EncodedFile): Buffer {
  const hash = createHash('sha256').update(bytes)
  return (mask ? hash.update(mask) : hash).digest()
}
