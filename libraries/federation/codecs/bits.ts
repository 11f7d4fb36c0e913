// Writes and reads bit fields of up to 32 bits, least significant bit first.
import { EncodingError } from './errors.ts'

export class BitWriter {
  readonly #bytes: Uint8Array
  #at = 0
  #pending = 0
  #count = 0

  /** @param capacity the maximum number of bytes to be written */
  constructor(capacity: number) {
    this.#bytes = new Uint8Array(capacity + 8)
  }

  /** Appends the `length` lowest bits of the value. */
  put(value: number, length: number): void {
    if (length > 16) {
      this.#putShort(value & 0xffff, 16)
      this.#putShort((value >>> 16) & ((1 << (length - 16)) - 1), length - 16)
    } else this.#putShort(value & ((1 << length) - 1), length)
  }

  finish(): Uint8Array {
    if (this.#count > 0) this.#bytes[this.#at++] = this.#pending
    return this.#bytes.slice(0, this.#at)
  }

  #putShort(value: number, length: number): void {
    this.#pending |= value << this.#count
    this.#count += length
    while (this.#count >= 8) {
      this.#bytes[this.#at++] = this.#pending
      this.#pending >>>= 8
      this.#count -= 8
    }
  }
}

export class BitReader {
  readonly #bytes: Uint8Array
  #at = 0
  #pending = 0
  #count = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  /** Reads `length` bits as an unsigned integer. Reading past the last byte yields zeros and makes `end()` throw. */
  take(length: number): number {
    if (length <= 16) return this.#takeShort(length)
    const low = this.#takeShort(16)
    return low + this.#takeShort(length - 16) * 0x10000
  }

  /** Checks that the reader stopped exactly at the last byte and that the padding bits are 0. */
  end(): void {
    if (this.#at === this.#bytes.length && this.#pending === 0) return
    throw new EncodingError("a block's raw bit count does not match its tokens")
  }

  #takeShort(length: number): number {
    while (this.#count < length) {
      this.#pending |= (this.#bytes[this.#at] ?? 0) << this.#count
      this.#at++
      this.#count += 8
    }
    const value = this.#pending & ((1 << length) - 1)
    this.#pending >>>= length
    this.#count -= length
    return value
  }
}
