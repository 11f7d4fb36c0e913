// Reads one NumPy array in blocks of bounded size.
import { isUtf8 } from 'node:buffer'

import { UnreadableError } from '../../table/errors.ts'
import { type ByteSource, readFully } from '../common/byte-source.ts'
import type { DType } from './dtypes.ts'
import { type NpyField, type NpyHeader, parseHeader } from './header.ts'
import type { Block } from '../common/typed-part.ts'

const MAGIC = '\u0093NUMPY'
const MAX_HEADER_BYTES = 2 ** 20
const BLOCK_BYTES = 2 ** 18
const CORRUPT = 'it is a truncated or corrupt NumPy file'

type Area = Pick<Block, 'firstRow' | 'rows' | 'firstColumn' | 'columns'>

export class NpyReader {
  readonly #source: ByteSource
  #buffer = Buffer.alloc(0)
  #headerBytes = 0

  constructor(source: ByteSource) {
    this.#source = source
  }

  async readHeader(): Promise<NpyHeader> {
    const start = await this.#readBytes(8)
    if (start.toString('latin1', 0, MAGIC.length) !== MAGIC) throw new UnreadableError(CORRUPT)
    const isLong = (start[MAGIC.length] ?? 0) > 1
    const size = await this.#readBytes(isLong ? 4 : 2)
    const bytes = isLong ? size.readUInt32LE() : size.readUInt16LE()
    if (bytes > MAX_HEADER_BYTES) throw new UnreadableError(CORRUPT)
    const text = await this.#readBytes(bytes)
    this.#headerBytes = start.length + size.length + bytes
    // Format versions 1 and 2 specify Latin-1, but some writers use UTF-8.
    return parseHeader(text.toString(isUtf8(text) ? 'utf8' : 'latin1'))
  }

  /** Number of trailing bytes after the array. Call `readHeader` first. */
  bytesAfter({ rows, rowBytes }: NpyHeader): number {
    return this.#source.size - this.#headerBytes - rows * rowBytes
  }

  /** Reads the whole array, including its header. A block is valid until the next one is requested. */
  async *read(): AsyncGenerator<Block> {
    const header = await this.readHeader()
    if (header.rows * header.rowBytes > this.#source.size) throw new UnreadableError(CORRUPT)
    yield* header.isColumnMajor ? this.#readByColumn(header) : this.#readByRow(header)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#source[Symbol.asyncDispose]()
  }

  async *#readByRow({ rows, columns, rowBytes, fields }: NpyHeader): AsyncGenerator<Block> {
    const maxRows = countPerBlock(rowBytes)
    for (let firstRow = 0; firstRow < rows; firstRow += maxRows) {
      const area = { firstRow, rows: Math.min(maxRows, rows - firstRow), firstColumn: 0, columns }
      const bytes = await this.#readBytes(area.rows * rowBytes)
      yield fields.length > 1 || rowBytes > columns * (fields[0] as NpyField).dtype.size
        ? recordBlock(bytes, area, fields)
        : plainBlock(bytes, area, (fields[0] as NpyField).dtype, [columns, 1])
    }
  }

  /** A block is several whole columns, or part of one long column. */
  async *#readByColumn({ rows, columns, fields }: NpyHeader): AsyncGenerator<Block> {
    const { dtype } = fields[0] as NpyField
    const maxColumns = countPerBlock(rows * dtype.size)
    const maxRows = countPerBlock(dtype.size)
    for (let firstColumn = 0; firstColumn < columns; firstColumn += maxColumns) {
      const across = { firstColumn, columns: Math.min(maxColumns, columns - firstColumn) }
      for (let firstRow = 0; firstRow < rows; firstRow += maxRows) {
        const area = { ...across, firstRow, rows: Math.min(maxRows, rows - firstRow) }
        const bytes = await this.#readBytes(area.rows * area.columns * dtype.size)
        yield plainBlock(bytes, area, dtype, [1, area.rows])
      }
    }
  }

  async #readBytes(bytes: number): Promise<Buffer> {
    if (this.#buffer.length < bytes) this.#buffer = Buffer.allocUnsafeSlow(bytes)
    const taken = this.#buffer.subarray(0, bytes)
    if (await readFully(this.#source, taken).catch(throwCorrupt)) return taken
    throw new UnreadableError(CORRUPT)
  }
}

function countPerBlock(bytesEach: number): number {
  return Math.max(1, Math.floor(BLOCK_BYTES / Math.max(1, bytesEach)))
}

function plainBlock(bytes: Buffer, area: Area, dtype: DType, [rowStep, columnStep]: [number, number]): Block {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  return {
    ...area,
    cellAt: (row, column) => dtype.read(view, (row * rowStep + column * columnStep) * dtype.size),
    numbers: dtype.readAll && {
      values: dtype.readAll(bytes),
      rowStep,
      columnStep,
      fitsFloat32: dtype.fitsFloat32 === true,
    },
  }
}

function recordBlock(bytes: Buffer, area: Area, fields: readonly NpyField[]): Block {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const rowBytes = bytes.length / area.rows
  const cellAt = (row: number, column: number): unknown => {
    const { dtype, offset } = fields[column] as NpyField
    return dtype.read(view, row * rowBytes + offset)
  }
  return { ...area, cellAt }
}

/** Replaces decompression errors with a generic one; system errors pass through. */
export function throwCorrupt(error: NodeJS.ErrnoException): never {
  throw error.syscall === undefined ? new UnreadableError(CORRUPT) : error
}
