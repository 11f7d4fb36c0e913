// Reads the format of container.ts. Header lengths are validated against the layout, which bounds memory use.
import { SPARE_BYTES, type CodedBlocks, type Kernels } from '#kernels/kernels.ts'
import {
  BLOCK_LENGTH,
  countBlocks,
  Classifier,
  containerSizeBound,
  FACTOR_CLASS,
  headerBound,
  MAGIC,
  MAX_RANK,
  PREFIX_BYTES,
  type Units,
} from './container.ts'
import { ByteReader } from '../bytes.ts'
import { EncodingError } from '../errors.ts'
import { decodeBlock, flattenFrequencies, readTables, type Tables } from './integers.ts'
import type { Layout, Matrix } from '../layout.ts'
import { type Product, dequantizeFactors } from './low-rank.ts'
import { Magnitudes, magnitudesSize } from './magnitudes.ts'
import type { ByteSource } from '../source.ts'
import { decompress } from './decompress.ts'

/** Native decoders that run off the event loop. Rejected input is decoded again in TypeScript to get the error. */
export type Decoders = Pick<Kernels, 'decodeIntegers' | 'decodeValues'>

/** An open container with a validated header. Blocks are decoded on demand. */
export class Container {
  readonly layout: Layout
  /** Kind-specific header fields. */
  readonly fields: Uint8Array
  readonly lowRanks: readonly (Product | undefined)[]
  /** All low-rank factors, concatenated. */
  readonly factors: Float32Array
  /** Expected magnitudes; see Magnitudes.from. */
  readonly levels: Int8Array
  readonly tables: Tables
  readonly #source: ByteSource
  /** The start offset of each block, followed by the end of the last block. */
  readonly #offsets: Float64Array
  #classifier: Classifier | undefined

  private constructor(source: ByteSource, layout: Layout, header: Header) {
    this.layout = layout
    this.fields = header.fields
    this.lowRanks = header.lowRanks
    this.factors = header.factors
    this.levels = header.levels
    this.tables = header.tables
    this.#source = source
    this.#offsets = header.offsets
  }

  /** Reads and checks everything but the blocks. Does not close the source. */
  static async open(
    source: ByteSource,
    layout: Layout,
    expected: Expected,
    kernels: Decoders = {},
  ): Promise<Container> {
    const bound = containerSizeBound(layout, expected.fieldsSize)
    if (source.size > bound) {
      throw new EncodingError(
        `the encoding has ${source.size} bytes; ${layout.length} values take at most ${bound}`,
      )
    }
    const stored = await readPrefix(source, expected.kind)
    const bytes = new Uint8Array(stored)
    await source.read(PREFIX_BYTES, bytes)
    const limit = headerBound(layout, expected.fieldsSize)
    const reader = new ByteReader(decompress(bytes, limit, 'the header'), 'the header')
    const fields = reader.bytes(expected.fieldsSize).slice()
    const scales = layout.matrices.map((matrix) => readScales(reader, matrix))
    const levels = new Int8Array(reader.bytes(magnitudesSize(layout)).slice().buffer)
    const tables = readTables(reader)
    const offsets = readOffsets(reader, PREFIX_BYTES + stored, countBlocks(layout))
    reader.end()
    const end = offsets.at(-1) as number
    if (end !== source.size) throw new EncodingError(`the blocks end at byte ${end} of ${source.size}`)
    const products = await readFactors(source, layout, { scales, tables, offsets }, kernels)
    return new Container(source, layout, { fields, ...products, levels, tables, offsets })
  }

  /** Decodes a block into `into`. Calls must not overlap. The returned classes are valid until the next call. */
  async decode(block: number, into: Int32Array, units?: Units): Promise<Uint8Array> {
    this.#classifier ??= new Classifier(this.layout, Magnitudes.from(this.levels, this.layout))
    const classes = this.#classifier.classes(block * BLOCK_LENGTH, units)
    const range = { first: block + 1, count: 1, integers: into.length }
    const bytes = await readBlocks(this.#source, this.#offsets, range)
    decodeBlock(this.tables, bytes.subarray(0, -SPARE_BYTES), classes, into)
    return classes
  }

  /** Reads the raw blocks that cover `length` values starting at `block`, for the native decoder. */
  async readEncoded(block: number, length: number): Promise<CodedBlocks> {
    const count = Math.ceil(length / BLOCK_LENGTH)
    const first = block + 1
    const bytes = await readBlocks(this.#source, this.#offsets, { first, count, integers: BLOCK_LENGTH })
    const start = this.#offsets[first] as number
    const ends = this.#offsets.slice(first + 1, first + 1 + count).map((end) => end - start)
    return { bytes, ends, start: block * BLOCK_LENGTH }
  }
}

export interface Expected {
  readonly kind: number
  readonly fieldsSize: number
}

interface Header {
  readonly fields: Uint8Array
  readonly lowRanks: readonly (Product | undefined)[]
  readonly factors: Float32Array
  readonly levels: Int8Array
  readonly tables: Tables
  readonly offsets: Float64Array
}

/** Returns the container's kind, or undefined if the source is shorter than the prefix. */
export async function readKind(source: ByteSource): Promise<number | undefined> {
  if (source.size < PREFIX_BYTES) return undefined
  const bytes = new Uint8Array(PREFIX_BYTES)
  await source.read(0, bytes)
  const prefix = new ByteReader(bytes, 'the prefix')
  prefix.uint32()
  return prefix.uint32()
}

async function readPrefix(source: ByteSource, kind: number): Promise<number> {
  if (source.size < PREFIX_BYTES) {
    throw new EncodingError(`the encoding has ${source.size} bytes; its prefix alone takes ${PREFIX_BYTES}`)
  }
  const bytes = new Uint8Array(PREFIX_BYTES)
  await source.read(0, bytes)
  const prefix = new ByteReader(bytes, 'the prefix')
  if (prefix.uint32() !== MAGIC) throw new EncodingError('the encoding does not begin with TRB1')
  const found = prefix.uint32()
  if (found !== kind) throw new EncodingError(`the encoding is of kind ${found}; ${kind} is expected`)
  const stored = prefix.uint32()
  if (PREFIX_BYTES + stored > source.size) {
    throw new EncodingError(`the header takes ${stored} bytes; the encoding has ${source.size}`)
  }
  return stored
}

function readScales(reader: ByteReader, { rows, columns }: Matrix): Float32Array {
  const rank = reader.uint8()
  if (rank > MAX_RANK || rank > Math.min(rows, columns)) {
    throw new EncodingError(`a matrix of ${rows} × ${columns} has rank ${rank}; the maximum is ${MAX_RANK}`)
  }
  return Float32Array.from({ length: 2 * rank }, () => reader.scale())
}

function readOffsets(reader: ByteReader, first: number, blocks: number): Float64Array {
  const offsets = new Float64Array(blocks + 2)
  offsets[0] = first
  for (let block = 0; block <= blocks; block++) {
    offsets[block + 1] = (offsets[block] as number) + reader.varint()
  }
  return offsets
}

interface Factors {
  readonly lowRanks: (Product | undefined)[]
  readonly factors: Float32Array
}

async function readFactors(
  source: ByteSource,
  layout: Layout,
  { scales, tables, offsets }: { scales: readonly Float32Array[]; tables: Tables; offsets: Float64Array },
  kernels: Decoders,
): Promise<Factors> {
  const sizes = layout.matrices.map(
    ({ rows, columns }, index) => ((rows + columns) * (scales[index] as Float32Array).length) / 2,
  )
  const integers = new Int32Array(sizes.reduce((sum, size) => sum + size, 0))
  const bytes = await readBlocks(source, offsets, { first: 0, count: 1, integers: integers.length })
  if (!(await kernels.decodeIntegers?.(integers, flattenFrequencies(tables), FACTOR_CLASS, bytes))) {
    const classes = new Uint8Array(integers.length).fill(FACTOR_CLASS)
    decodeBlock(tables, bytes.subarray(0, -SPARE_BYTES), classes, integers)
  }
  const factors = new Float32Array(integers.length)
  let at = 0
  const lowRanks = layout.matrices.map(({ rows }, index) => {
    const own = scales[index] as Float32Array
    const rank = own.length / 2
    if (rank === 0) return undefined
    const start = at
    at += sizes[index] as number
    const left = { scales: own.subarray(0, rank), integers: integers.subarray(start, start + rows * rank) }
    const right = { scales: own.subarray(rank), integers: integers.subarray(start + rows * rank, at) }
    return dequantizeFactors([left, right], factors.subarray(start, at))
  })
  return { lowRanks, factors }
}

/** Reads blocks [first, first + count) and appends SPARE_BYTES. A block has at most `integers` values. */
async function readBlocks(
  source: ByteSource,
  offsets: Float64Array,
  { first, count, integers }: { first: number; count: number; integers: number },
): Promise<Uint8Array<ArrayBuffer>> {
  const maxBytes = 16 + 8 * Math.max(BLOCK_LENGTH, integers)
  for (let block = first; block < first + count; block++) {
    const length = (offsets[block + 1] as number) - (offsets[block] as number)
    if (length > maxBytes)
      throw new EncodingError(`block ${block} has ${length} bytes; the maximum is ${maxBytes}`)
  }
  const start = offsets[first] as number
  const bytes = new Uint8Array((offsets[first + count] as number) - start + SPARE_BYTES)
  await source.read(start, bytes.subarray(0, -SPARE_BYTES))
  return bytes
}
