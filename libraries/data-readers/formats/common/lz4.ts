// Decompresses the three LZ4 framings that Parquet and Arrow use, because Node.js has no LZ4. Throws unless the output
// has exactly the size that the caller passed. Checksums are not verified.

const FRAME_MAGIC = 0x184d2204
const HAS_DICTIONARY = 0x01
const HAS_CHECKSUM = 0x04
const HAS_SIZE = 0x08
const HAS_BLOCK_CHECKSUMS = 0x10
const STORED = 2 ** 31
const MIN_MATCH = 4
/** Below this length, a loop is faster than `set`. */
const SHORT_COPY = 32
/** One input byte decompresses to at most 255 bytes. */
const MAX_RATIO = 255

/** One block: Parquet's LZ4_RAW. */
export function decompressLz4Block(input: Uint8Array, size: number): Uint8Array {
  const output = new Output(input, size)
  output.addBlock(input)
  return output.end()
}

/** Parquet's LZ4: Hadoop framing (two sizes before each block), or a bare block from old Arrow or fastparquet. */
export function decompressLz4Hadoop(input: Uint8Array, size: number): Uint8Array {
  try {
    const output = new Output(input, size)
    const view = toDataView(input)
    for (let at = 0; at < input.length;) {
      const end = at + 8 + view.getUint32(at + 4)
      if (end > input.length || output.addBlock(input.subarray(at + 8, end)) !== view.getUint32(at)) fail()
      at = end
    }
    return output.end()
  } catch {
    return decompressLz4Block(input, size)
  }
}

/** The frame format: Arrow's LZ4. */
export function decompressLz4Frame(input: Uint8Array, size: number): Uint8Array {
  const output = new Output(input, size)
  const view = toDataView(input)
  for (let at = 0; at < input.length;) {
    const flags = view.getUint8(at + 4)
    if (view.getUint32(at, true) !== FRAME_MAGIC || flags & HAS_DICTIONARY) fail()
    const bytesIf = (flag: number, bytes: number): number => (flags & flag ? bytes : 0)
    at += 7 + bytesIf(HAS_SIZE, 8)
    for (let word = view.getUint32(at, true); word !== 0; word = view.getUint32(at, true)) {
      const end = at + 4 + (word % STORED)
      if (word >= STORED) output.addLiterals(input, at + 4, end)
      else output.addBlock(input.subarray(at + 4, end))
      at = end + bytesIf(HAS_BLOCK_CHECKSUMS, 4)
    }
    at += 4 + bytesIf(HAS_CHECKSUM, 4)
  }
  return output.end()
}

class Output {
  readonly #bytes: Uint8Array
  #filled = 0

  constructor(input: Uint8Array, size: number) {
    if (size > input.length * MAX_RATIO) fail()
    this.#bytes = new Uint8Array(size)
  }

  /** Returns the block's decompressed size. A match may refer to earlier blocks. */
  addBlock(block: Uint8Array): number {
    const start = this.#filled
    let at = 0
    const next = (): number => block[at++] ?? fail()
    const readLength = (nibble: number): number => {
      let length = nibble
      for (let more = nibble === 15 ? 255 : 0; more === 255; length += more) more = next()
      return length
    }
    while (at < block.length) {
      const token = next()
      const literals = readLength(token >> 4)
      this.addLiterals(block, at, at + literals)
      at += literals
      if (at === block.length) break
      const distance = next() | (next() << 8)
      this.#addMatch(distance, readLength(token & 15) + MIN_MATCH)
    }
    return this.#filled - start
  }

  addLiterals(input: Uint8Array, start: number, end: number): void {
    const bytes = this.#bytes
    const shift = this.#filled - start
    if (end > input.length || end + shift > bytes.length) fail()
    if (end - start >= SHORT_COPY) bytes.set(input.subarray(start, end), this.#filled)
    else for (let at = start; at < end; at++) bytes[at + shift] = input[at] as number
    this.#filled = end + shift
  }

  end(): Uint8Array {
    return this.#filled === this.#bytes.length ? this.#bytes : fail()
  }

  /** Copies byte by byte, because a match may overlap the bytes that it produces. */
  #addMatch(distance: number, length: number): void {
    const bytes = this.#bytes
    const end = this.#filled + length
    if (distance === 0 || distance > this.#filled || end > bytes.length) fail()
    for (let at = this.#filled; at < end; at++) bytes[at] = bytes[at - distance] as number
    this.#filled = end
  }
}

function toDataView(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function fail(): never {
  throw new Error('invalid LZ4 data')
}
