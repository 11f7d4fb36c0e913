// Little-endian byte writer and bounds-checked reader. Missing or trailing bytes throw an EncodingError.
import { EncodingError } from './errors.ts'

export class ByteWriter {
  readonly #pieces: Uint8Array[] = []

  uint8(value: number): this {
    return this.bytes(Uint8Array.of(value))
  }

  uint32(value: number): this {
    const bytes = new Uint8Array(4)
    new DataView(bytes.buffer).setUint32(0, value, true)
    return this.bytes(bytes)
  }

  float32s(values: Float32Array): this {
    return this.bytes(new Uint8Array(values.buffer, values.byteOffset, values.byteLength))
  }

  /** Writes a value below 2^32 as LEB128. */
  varint(value: number): this {
    const bytes: number[] = []
    let left = value
    for (; left >= 0x80; left = Math.floor(left / 0x80)) bytes.push((left % 0x80) | 0x80)
    return this.bytes(Uint8Array.from([...bytes, left]))
  }

  bytes(bytes: Uint8Array): this {
    this.#pieces.push(bytes)
    return this
  }

  finish(): Uint8Array {
    return new Uint8Array(Buffer.concat(this.#pieces))
  }
}

export class ByteReader {
  readonly #bytes: Uint8Array
  readonly #view: DataView
  readonly #label: string
  #at = 0

  constructor(bytes: Uint8Array, label: string) {
    // Convert to a plain Uint8Array, because Buffer.slice returns a view instead of a copy.
    this.#bytes = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#label = label
  }

  uint8(): number {
    return this.bytes(1)[0] as number
  }

  uint32(): number {
    this.bytes(4)
    return this.#view.getUint32(this.#at - 4, true)
  }

  /** Reads a float32 that must be finite and non-negative, such as a scale or step. */
  scale(): number {
    this.bytes(4)
    const value = this.#view.getFloat32(this.#at - 4, true)
    if (Number.isFinite(value) && value >= 0) return value
    throw new EncodingError(
      `${this.#label}: the scale at byte ${this.#at - 4} is ${value}; it must be finite and not negative`,
    )
  }

  float32s(length: number): Float32Array {
    return new Float32Array(this.bytes(4 * length).slice().buffer)
  }

  varint(): number {
    let value = 0
    for (let factor = 1; factor <= 2 ** 28; factor *= 0x80) {
      const byte = this.uint8()
      value += (byte & 0x7f) * factor
      if (byte < 0x80 && value < 2 ** 32) return value
    }
    throw new EncodingError(`${this.#label}: the number before byte ${this.#at} has more than 32 bits`)
  }

  bytes(length: number): Uint8Array {
    if (this.#at + length > this.#bytes.length) {
      throw new EncodingError(
        `${this.#label} ends at byte ${this.#bytes.length}; ${this.#at + length} are needed`,
      )
    }
    this.#at += length
    return this.#bytes.subarray(this.#at - length, this.#at)
  }

  rest(): Uint8Array {
    return this.bytes(this.#bytes.length - this.#at)
  }

  end(): void {
    if (this.#at === this.#bytes.length) return
    throw new EncodingError(`${this.#label} has ${this.#bytes.length - this.#at} trailing bytes`)
  }
}
