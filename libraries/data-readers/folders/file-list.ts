// The names and stamps of a folder's files, packed into arrays. Paths stay bytes, because they need not be UTF-8.
import { isUtf8 } from 'node:buffer'
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs'

import { MAX_MEDIA_BYTES } from '../media/preprocessor.ts'
import type { ReadFailure } from './encoded-files.ts'

/** A path with one character per byte, as Latin-1 decodes it. */
export type RawPath = string

export const toBytes = (path: RawPath): Buffer => Buffer.from(path, 'latin1')
export const toRawPath = (path: string): RawPath => Buffer.from(path).toString('latin1')

/** Composes accents, because macOS decomposes them. A part that is not UTF-8 is read as Latin-1. */
export function decodePath(path: RawPath): string {
  if (!/[\x80-\xff]/.test(path)) return path
  const decodePart = (part: RawPath): string => (isUtf8(toBytes(part)) ? toBytes(part).toString() : part)
  return path.split('/').map(decodePart).join('/').normalize('NFC')
}

export class FileList {
  readonly #root: RawPath
  #paths = Buffer.alloc(4096)
  /** The offset of each path, and the end of the last one. */
  #offsets = new Uint32Array(256)
  #stamps = new Float64Array(256)
  #count = 0

  constructor(root: RawPath) {
    this.#root = root
  }

  get count(): number {
    return this.#count
  }

  /** @param path relative to the root */
  add(path: RawPath, stamp: number): void {
    const start = this.#offsets[this.#count] as number
    if (start + path.length > this.#paths.length || this.#count + 2 > this.#offsets.length)
      this.#grow(start + path.length)
    this.#paths.write(path, start, 'latin1')
    this.#stamps[this.#count] = stamp
    this.#offsets[++this.#count] = start + path.length
  }

  /** The decoded path, relative to the root. */
  getName(index: number): string {
    return decodePath(this.#getPath(index))
  }

  getStamp(index: number): number {
    return this.#stamps[index] as number
  }

  read(index: number): Uint8Array | ReadFailure {
    let file: number | undefined
    try {
      // The file may have been replaced by a named pipe, which would block.
      file = openSync(toBytes(`${this.#root}/${this.#getPath(index)}`), constants.O_NONBLOCK)
      return readWhole(file)
    } catch (error) {
      return isAbsent(error) ? 'deletedFile' : 'unreadableFile'
    } finally {
      if (file !== undefined) closeSync(file)
    }
  }

  #getPath(index: number): RawPath {
    return this.#paths.toString('latin1', this.#offsets[index], this.#offsets[index + 1])
  }

  /** `transfer` frees the old arrays at once. */
  #grow(pathBytes: number): void {
    if (pathBytes > this.#paths.length) this.#paths = Buffer.from(this.#paths.buffer.transfer(2 * pathBytes))
    if (this.#count + 2 <= this.#offsets.length) return
    this.#offsets = new Uint32Array(this.#offsets.buffer.transfer(2 * this.#offsets.byteLength))
    this.#stamps = new Float64Array(this.#stamps.buffer.transfer(2 * this.#stamps.byteLength))
  }
}

export function isAbsent(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException
  return code === 'ENOENT' || code === 'ENOTDIR'
}

function readWhole(file: number): Uint8Array | ReadFailure {
  const stats = fstatSync(file)
  if (!stats.isFile()) return 'deletedFile'
  if (stats.size > MAX_MEDIA_BYTES) return 'oversizedFile'
  const bytes = Buffer.allocUnsafe(stats.size)
  let length = 0
  for (let last = 1; last > 0 && length < bytes.length; length += last)
    last = readSync(file, bytes, length, bytes.length - length, length)
  return bytes.subarray(0, length)
}
