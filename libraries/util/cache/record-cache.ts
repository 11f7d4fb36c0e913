/*
 * A size-limited disk cache of records that can be recomputed. Each record is a file, `TRC1` and a CRC-32 before the
 * bytes, so memory use does not grow with the cache and writes need no fsync. No method throws on a disk error: a
 * damaged or deleted record is a miss. A full cache stores no more, because evicting would miss on every pass over a
 * data set that is larger than the cache. Calls block, so use the cache in a worker thread.
 */
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { crc32 } from 'node:zlib'

import { tryCall } from '../attempt.ts'
import { isDiskFull } from '../files/disk-errors.ts'

export interface CacheLimits {
  readonly maximumBytes: number
  /** Free disk space to leave. By default enough to stay clear of the kubelet's eviction thresholds. */
  readonly reserveBytes?: number
}

/** Why a record was not stored. */
export type CacheProblem = 'CacheFull' | 'DiskFull' | 'DiskUnusable'

export interface CacheUsage {
  /** Disk space that the records take. */
  readonly bytes: number
  readonly hits: number
  readonly misses: number
  /** Number of `put` calls that stored nothing. */
  readonly notStored: number
  /** The reason for the last of those. */
  readonly problem?: CacheProblem
}

const MAGIC = Buffer.from('TRC1')
const HEADER_BYTES = MAGIC.length + 4
const BLOCK_BYTES = 4096
const RESERVE = { share: 0.15, minimum: 256 * 2 ** 20, maximum: 20 * 2 ** 30 }

/** The disk space that one record counts for. */
export function getStoredBytes(recordBytes: number): number {
  return roundToBlocks(HEADER_BYTES + recordBytes)
}

export class RecordCache {
  readonly #dir: string
  readonly #limits: CacheLimits
  readonly #header = Buffer.alloc(HEADER_BYTES)
  readonly #usage: { -readonly [Key in keyof CacheUsage]: CacheUsage[Key] } = {
    bytes: 0,
    hits: 0,
    misses: 0,
    notStored: 0,
  }

  /** The cache owns `dir`, and creates it when needed. If the limit was lowered, deletes the records beyond it. */
  constructor(dir: string, limits: CacheLimits) {
    this.#dir = dir
    this.#limits = limits
    this.retain(() => true)
  }

  get usage(): CacheUsage {
    return { ...this.#usage }
  }

  /** Fills `into` with the record of that length. On a miss it returns false, and `into` may have been overwritten. */
  get(key: Uint8Array, into: NodeJS.ArrayBufferView): boolean {
    const isHit = this.#read(this.#getPath(key), into)
    this.#usage[isHit ? 'hits' : 'misses'] += 1
    return isHit
  }

  /** Does not verify the record, so `get` may still miss. */
  has(key: Uint8Array): boolean {
    return fs.existsSync(this.#getPath(key))
  }

  /** Stores or replaces a record, and returns whether it did. `key` is a digest of all that the record depends on. */
  put(key: Uint8Array, record: NodeJS.ArrayBufferView): boolean {
    const problem = this.#write(this.#getPath(key), record)
    if (problem) Object.assign(this.#usage, { problem, notStored: this.#usage.notStored + 1 })
    return !problem
  }

  /** Deletes the records for whose key `isWanted` returns false, and returns their number. */
  retain(isWanted: (key: Buffer) => boolean): number {
    let bytes = 0
    let deleted = 0
    for (const group of listDirectory(this.#dir)) {
      for (const name of listDirectory(join(this.#dir, group))) {
        const path = join(this.#dir, group, name)
        const size = measureFile(path)
        const isKept = isWanted(Buffer.from(name, 'hex')) && bytes + size <= this.#limits.maximumBytes
        if (!isKept && removeFile(path)) deleted += 1
        else bytes += size
      }
    }
    this.#usage.bytes = bytes
    return deleted
  }

  #getPath(key: Uint8Array): string {
    const name = Buffer.from(key.buffer, key.byteOffset, key.length).toString('hex')
    return `${this.#dir}/${name.slice(0, 2)}/${name}`
  }

  #read(path: string, into: NodeJS.ArrayBufferView): boolean {
    const header = this.#header
    let file: number | undefined
    try {
      file = fs.openSync(path, 'r')
      if (fs.readvSync(file, [header, into]) !== HEADER_BYTES + into.byteLength) return false
      return (
        MAGIC.equals(header.subarray(0, MAGIC.length)) && header.readUInt32LE(MAGIC.length) === crc32(into)
      )
    } catch {
      return false
    } finally {
      if (file !== undefined) fs.closeSync(file)
    }
  }

  #write(path: string, record: NodeJS.ArrayBufferView): CacheProblem | undefined {
    // A full disk makes the process delete the directory.
    if (!fs.existsSync(this.#dir)) this.#usage.bytes = 0
    const size = getStoredBytes(record.byteLength)
    const previous = measureFile(path)
    if (this.#usage.bytes - previous + size > this.#limits.maximumBytes) return 'CacheFull'
    try {
      fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
      if (this.#measureSpareBytes() < size) return 'DiskFull'
      const header = Buffer.concat([MAGIC], HEADER_BYTES)
      header.writeUInt32LE(crc32(record), MAGIC.length)
      const bytes = new Uint8Array(record.buffer, record.byteOffset, record.byteLength)
      fs.writeFileSync(path, header, { mode: 0o600 })
      fs.appendFileSync(path, bytes)
      this.#usage.bytes += size - previous
      return undefined
    } catch (error) {
      if (removeFile(path)) this.#usage.bytes -= previous
      return isDiskFull(error) ? 'DiskFull' : 'DiskUnusable'
    }
  }

  #measureSpareBytes(): number {
    const { bavail, blocks, bsize } = fs.statfsSync(this.#dir)
    const share = Math.min(RESERVE.maximum, Math.max(RESERVE.minimum, RESERVE.share * blocks * bsize))
    return bavail * bsize - (this.#limits.reserveBytes ?? share)
  }
}

function roundToBlocks(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES
}

function listDirectory(dir: string): string[] {
  return tryCall(() => fs.readdirSync(dir)) ?? []
}

function measureFile(path: string): number {
  return roundToBlocks(tryCall(() => fs.statSync(path, { throwIfNoEntry: false })?.size) ?? 0)
}

function removeFile(path: string): boolean {
  try {
    fs.unlinkSync(path)
    return true
  } catch {
    return false
  }
}
