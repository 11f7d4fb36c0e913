// Writes the container format for quantized updates and lossless deltas. The header holds kind-specific fields, factor
// scales, expected magnitudes, frequency tables and block lengths. It is followed by one block of low-rank factors and
// independently decodable blocks of 16,384 integers. Output is deterministic.
import { constants, zstdCompressSync } from 'node:zlib'
import { concat } from '#util/typed-arrays.ts'
import { ByteWriter } from '../bytes.ts'
import { encodeBlock, type Tables, TokenCounter, UNIT_CLASS, writeTables } from './integers.ts'
import type { Layout, Matrix } from '../layout.ts'
import { type LowRank, STEPS_PER_STDDEV } from './low-rank.ts'
import { Magnitudes, magnitudesSize } from './magnitudes.ts'

/** Number of values per block. */
export const BLOCK_LENGTH = 16_384
export const MAX_RANK = 32

export const MAGIC = 0x31425254 // 'TRB1'
export const PREFIX_BYTES = 12
const ZSTD_LEVEL = 9
/** 8 MiB (RFC 8878). Without a limit, a tiny frame could request a huge window. ZSTD_LEVEL uses at most 4 MiB. */
export const MAX_WINDOW_LOG = 23
/** The magnitude class of factor integers, whose standard deviation is 128. */
export const FACTOR_CLASS = UNIT_CLASS + 2 * Math.log2(STEPS_PER_STDDEV)
const TABLES_BOUND = 16 * (2 + 80 * 2)
export interface Contents {
  /** Identifies the payload: a quantized update or a lossless delta. */
  readonly kind: number
  readonly layout: Layout
  /** Kind-specific header fields, `fieldsSize` bytes long. */
  readonly fields: Uint8Array
  /** One entry for each matrix of the layout. */
  readonly lowRanks: readonly (LowRank | undefined)[]
  readonly magnitudes: Magnitudes
  /** One integer for each value of the layout. */
  readonly integers: Int32Array
  /** Provides the log2 of each integer's scale. See Magnitudes.classes. */
  readonly units?: Units | undefined
}

export type Units = (start: number, into: Int16Array) => void

export function writeContainer(contents: Contents): Uint8Array {
  const { layout, integers, lowRanks } = contents
  const coder = new Classifier(layout, contents.magnitudes)
  const counter = new TokenCounter()
  const factors = factorIntegers(lowRanks)
  const factorClasses = new Uint8Array(factors.length).fill(FACTOR_CLASS)
  counter.add(factorClasses, factors)
  for (let start = 0; start < layout.length; start += BLOCK_LENGTH) {
    counter.add(coder.classes(start, contents.units), integers.subarray(start, start + BLOCK_LENGTH))
  }
  const tables = counter.tables()
  const blocks = [encodeBlock(tables, factorClasses, factors)]
  for (let start = 0; start < layout.length; start += BLOCK_LENGTH) {
    const classes = coder.classes(start, contents.units)
    blocks.push(encodeBlock(tables, classes, integers.subarray(start, start + BLOCK_LENGTH)))
  }
  const header = encodeHeader(contents, tables, blocks)
  const prefix = new ByteWriter().uint32(MAGIC).uint32(contents.kind).uint32(header.length)
  return new Uint8Array(Buffer.concat([prefix.finish(), header, ...blocks]))
}

function encodeHeader(contents: Contents, tables: Tables, blocks: readonly Uint8Array[]): Uint8Array {
  const header = new ByteWriter().bytes(contents.fields)
  for (const lowRank of contents.lowRanks) {
    header.uint8(lowRank?.rank ?? 0)
    for (const { scales } of lowRank?.factors ?? []) header.float32s(scales)
  }
  contents.magnitudes.write(header)
  writeTables(header, tables)
  for (const block of blocks) header.varint(block.length)
  return zstdCompressSync(header.finish(), {
    params: { [constants.ZSTD_c_compressionLevel]: ZSTD_LEVEL },
  })
}

function factorIntegers(lowRanks: Contents['lowRanks']): Int32Array {
  const factors = lowRanks.flatMap((lowRank) => lowRank?.factors.map(({ integers }) => integers) ?? [])
  return concat(factors, (length) => new Int32Array(length))
}

/** Upper bound on the container size in bytes. Receivers can reject larger input without reading it. */
export function containerSizeBound(layout: Layout, fieldsSize: number): number {
  const factors = layout.matrices.reduce((sum, { rows, columns }) => sum + rows + columns, 0) * MAX_RANK
  const integers = layout.length + factors
  const header = headerBound(layout, fieldsSize)
  return PREFIX_BYTES + header + 64 + (header >> 7) + integers * 8 + 16 * (2 + countBlocks(layout))
}

export function headerBound(layout: Layout, fieldsSize: number): number {
  const ranks = layout.matrices.length * (1 + 2 * 4 * MAX_RANK)
  return fieldsSize + ranks + magnitudesSize(layout) + TABLES_BOUND + 5 * (1 + countBlocks(layout))
}

export function countBlocks(layout: Layout): number {
  return Math.ceil(layout.length / BLOCK_LENGTH)
}

/** Computes the magnitude class of each integer in a block. */
export class Classifier {
  readonly #layout: Layout
  readonly #magnitudes: Magnitudes
  readonly #classes = new Uint8Array(BLOCK_LENGTH)
  readonly #units = new Int16Array(BLOCK_LENGTH)

  constructor(layout: Layout, magnitudes: Magnitudes) {
    this.#layout = layout
    this.#magnitudes = magnitudes
  }

  /** The result is valid until the next call. */
  classes(start: number, units?: Units): Uint8Array {
    const length = Math.min(BLOCK_LENGTH, this.#layout.length - start)
    units?.(start, this.#units.subarray(0, length))
    for (const part of splitByMatrix(this.#layout, start, length)) {
      const { matrix, index, from, at, count } = part
      const unit = units && this.#units.subarray(at, at + count)
      this.#magnitudes.classes(matrix, index, { from, into: this.#classes.subarray(at, at + count) }, unit)
    }
    return this.#classes.subarray(0, length)
  }
}

export interface Part {
  readonly matrix: Matrix
  /** Index of the matrix in the layout. */
  readonly index: number
  /** Offset of the part within the matrix. */
  readonly from: number
  /** Offset of the part within the requested range. */
  readonly at: number
  readonly count: number
}

/** Splits the range [start, start + length) at matrix boundaries. */
export function* splitByMatrix(layout: Layout, start: number, length: number): Generator<Part> {
  for (const [index, matrix] of layout.matrices.entries()) {
    const first = Math.max(start, matrix.offset)
    const end = Math.min(start + length, matrix.offset + matrix.length)
    if (first < end) {
      yield { matrix, index, from: first - matrix.offset, at: first - start, count: end - first }
    }
  }
}
