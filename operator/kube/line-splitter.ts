// Splits a byte stream into lines. Buffers at most one incomplete line, and throws if a line exceeds the limit.

import { ApiError } from './errors.ts'

const NEWLINE = 0x0a

export class LineSplitter {
  readonly #maxLineBytes: number
  /** Chunks of the incomplete line. */
  #pieces: Buffer[] = []
  #size = 0
  /** Complete lines, oldest first. */
  #lines: Buffer[] = []

  constructor(maxLineBytes: number) {
    this.#maxLineBytes = maxLineBytes
  }

  push(chunk: Buffer): void {
    let start = 0
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, start)) {
      this.#extend(chunk.subarray(start, end))
      this.#finish()
      start = end + 1
    }
    this.#extend(chunk.subarray(start))
  }

  /** Removes and returns the oldest complete line. Empty lines are skipped. */
  shift(): Buffer | undefined {
    return this.#lines.shift()
  }

  #extend(piece: Buffer): void {
    if (piece.length === 0) return
    this.#size += piece.length
    if (this.#size > this.#maxLineBytes) {
      const message = `line longer than ${String(this.#maxLineBytes)} bytes`
      throw new ApiError({ status: 0, reason: 'ResponseTooLarge', prefix: 'watch: ', message })
    }
    this.#pieces.push(piece)
  }

  #finish(): void {
    if (this.#size > 0) this.#lines.push(Buffer.concat(this.#pieces, this.#size))
    this.#pieces = []
    this.#size = 0
  }
}
