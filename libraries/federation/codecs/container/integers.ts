// Entropy coding of integers with a known approximate size. Each integer has a class: its expected magnitude in half
// octaves. The high bits are coded with the class's frequency table; the low bits are nearly random and are stored raw.
// Any 32-bit integer can be coded in any class, and blocks are independent.
import { BitReader, BitWriter } from '../bits.ts'
import { ByteReader, ByteWriter } from '../bytes.ts'
import { EncodingError } from '../errors.ts'
import { FrequencyTable, RansDecoder, RansEncoder } from './rans.ts'

/** Classes run from 2^(-4) to 2^24, in half octaves; class 8 expects magnitude 1. */
export const UNIT_CLASS = 8
const CLASSES = 57
/** Marks an integer that is known to be 0 and takes no bits. */
export const ZERO_CLASS = 255

/** From this class (magnitude 8) upward, two tables alternate and the low bits are stored raw. */
const FIRST_SHIFTED_CLASS = 14
const TABLES = FIRST_SHIFTED_CLASS + 2
/** Tokens below DIRECT are literals. Token DIRECT + n covers the range DIRECT - 1 + [2^n, 2^(n+1)). */
const DIRECT = 48
const TOKENS = DIRECT + 32

export function clampClass(value: number): number {
  return value < 0 ? 0 : value >= CLASSES ? CLASSES - 1 : value
}

const classTable = Uint8Array.from({ length: CLASSES }, (_, index) =>
  index < FIRST_SHIFTED_CLASS ? index : FIRST_SHIFTED_CLASS + (index & 1),
)
const classShift = Uint8Array.from({ length: CLASSES }, (_, index) =>
  index < FIRST_SHIFTED_CLASS ? 0 : (index - FIRST_SHIFTED_CLASS + 2) >> 1,
)

export type Tables = readonly FrequencyTable[]

/** Counts tokens across all blocks to build the frequency tables. */
export class TokenCounter {
  readonly #counts = Array.from({ length: TABLES }, () => new Uint32Array(TOKENS))

  add(classes: Uint8Array, values: Int32Array): void {
    for (let i = 0; i < values.length; i++) {
      const level = classes[i] as number
      if (level === ZERO_CLASS) continue
      const counts = this.#counts[classTable[level] as number] as Uint32Array
      const token = toToken(zigzag(values[i] as number) >>> (classShift[level] as number))
      counts[token] = (counts[token] as number) + 1
    }
  }

  tables(): Tables {
    return this.#counts.map((counts) => FrequencyTable.fromCounts(counts))
  }
}

export function encodeBlock(tables: Tables, classes: Uint8Array, values: Int32Array): Uint8Array {
  const tokens = new RansEncoder(values.length)
  const bits = new BitWriter(values.length * 8)
  for (let i = 0; i < values.length; i++) {
    const level = classes[i] as number
    if (level !== ZERO_CLASS) putLowBits(bits, zigzag(values[i] as number), classShift[level] as number)
  }
  for (let i = values.length - 1; i >= 0; i--) {
    const level = classes[i] as number
    if (level === ZERO_CLASS) continue
    const high = zigzag(values[i] as number) >>> (classShift[level] as number)
    tokens.put(tables[classTable[level] as number] as FrequencyTable, toToken(high))
  }
  const coded = tokens.finish()
  return new ByteWriter().varint(coded.length).bytes(coded).bytes(bits.finish()).finish()
}

/** @throws EncodingError unless the bytes encode exactly `classes.length` integers */
export function decodeBlock(tables: Tables, bytes: Uint8Array, classes: Uint8Array, into: Int32Array): void {
  const reader = new ByteReader(bytes, 'a block')
  const tokens = new RansDecoder(reader.bytes(reader.varint()))
  const bits = new BitReader(reader.rest())
  for (let i = 0; i < into.length; i++) {
    const level = classes[i] as number
    if (level === ZERO_CLASS) {
      into[i] = 0
      continue
    }
    const shift = classShift[level] as number
    let high = tokens.take(tables[classTable[level] as number] as FrequencyTable)
    if (high >= DIRECT) high = readEscaped(high - DIRECT, bits)
    const value = shift === 0 ? high : (high << shift) | bits.take(shift)
    into[i] = (value >>> 1) ^ -(value & 1)
  }
  tokens.end()
  bits.end()
}

export function writeTables(writer: ByteWriter, tables: Tables): void {
  for (const table of tables) {
    const { frequencies } = table
    const used = frequencies.findLastIndex((frequency) => frequency > 0) + 1
    writer.varint(used)
    for (let token = 0; token < used; token++) writer.varint(frequencies[token] as number)
  }
}

export function readTables(reader: ByteReader): Tables {
  return Array.from({ length: TABLES }, () => {
    const used = reader.varint()
    if (used > TOKENS) throw new EncodingError(`a table has ${used} frequencies; there are ${TOKENS} tokens`)
    const frequencies = new Uint16Array(TOKENS)
    for (let token = 0; token < used; token++) {
      const frequency = reader.varint()
      if (frequency > 4096) throw new EncodingError(`a frequency is ${frequency}; the maximum is 4096`)
      frequencies[token] = frequency
    }
    return new FrequencyTable(frequencies)
  })
}

export function flattenFrequencies(tables: Tables): Uint16Array {
  const all = new Uint16Array(TABLES * TOKENS)
  for (const [index, { frequencies }] of tables.entries()) all.set(frequencies, index * TOKENS)
  return all
}

function putLowBits(bits: BitWriter, value: number, shift: number): void {
  const high = value >>> shift
  if (high >= DIRECT) {
    const above = high - DIRECT + 1
    bits.put(above, 31 - Math.clz32(above))
  }
  if (shift > 0) bits.put(value, shift)
}

function readEscaped(length: number, bits: BitReader): number {
  return (bits.take(length) + 2 ** length + DIRECT - 1) >>> 0
}

function toToken(high: number): number {
  return high < DIRECT ? high : DIRECT + 31 - Math.clz32(high - DIRECT + 1)
}

/** 0, -1, 1, -2, … become 0, 1, 2, 3, … */
function zigzag(value: number): number {
  return ((value << 1) ^ (value >> 31)) >>> 0
}
