// Reads Arrow IPC files (Feather 2) and streams, keeping only dictionaries and a few batches in memory.
import { isUtf8 } from 'node:buffer'
import { type FileHandle, open } from 'node:fs/promises'
import { zstdDecompressSync } from 'node:zlib'

import {
  type Batch,
  CompressionType,
  type Table,
  Type,
  setCompressionCodec,
  tableFromIPC,
} from '@uwdata/flechette'

import { countSkipped } from '#federation/wire/reports/skipped.ts'

import type { Rows } from '../../table/table.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { UnreadableError } from '../../table/errors.ts'
import { type MessageIndex, type Message, loadMessage, indexMessages } from './messages.ts'
import { ArrowSchema, getValueType } from './schema.ts'
import {
  type Cells,
  type ColumnarFile,
  type ReadBatch,
  withSafeErrors,
  readColumnar,
} from '../common/columnar.ts'
import { decompressLz4Frame } from '../common/lz4.ts'

/** Small batches are decoded together, because each call decodes the schema and the dictionaries again. */
const MIN_DECODED_BYTES = 4 * 2 ** 20
/** The library copies the whole dictionary for each delta, so the cost is quadratic. */
const MAX_DELTAS = 1000
/** Number of cells converted to JavaScript values at a time. */
const PART_CELLS = 2 ** 16
const BINARIES = new Set<number>([Type.Binary, Type.LargeBinary, Type.BinaryView, Type.FixedSizeBinary])

export async function readArrow(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
  await using file = await open(path)
  const contents = await withSafeErrors('Arrow', async () => await indexMessages(file))
  if (contents.cutOff && !settings.grows)
    throw new UnreadableError(
      'it is a truncated Arrow stream; write it again, or set reread to EachRound if it is still growing',
    )
  const source = await withSafeErrors('Arrow', () => new ArrowFile(file, contents, limits.maximumBytes))
  const rows = await readColumnar(source, settings, limits)
  const skipped = { ...rows.skipped }
  countSkipped(skipped, 'unterminatedLine', contents.cutOff?.rows ?? 0)
  const compression = contents.messages[0]?.compression
  return { ...rows, skipped, detected: [{ format: 'Arrow', ...(compression && { compression }) }] }
}

class ArrowFile extends ArrowSchema implements ColumnarFile {
  readonly rows: number
  readonly #file: FileHandle
  readonly #contents: MessageIndex
  readonly #maximumBytes: number
  readonly #columnIndices: ReadonlyMap<string, number>
  readonly #tables: AsyncGenerator<Table, undefined>
  /** The next table, if `firstCell` had to decode it early. */
  #peeked: Table | undefined

  constructor(file: FileHandle, contents: MessageIndex, maximumBytes: number) {
    super(contents.schema)
    this.#file = file
    this.#contents = contents
    this.#maximumBytes = maximumBytes
    this.rows = contents.messages.reduce((sum, { rows }) => sum + rows, 0)
    this.#columnIndices = new Map(this.columns.map(({ name }, place) => [name, place]))
    if (this.#columnIndices.size < this.columns.length)
      throw new UnreadableError('two of its columns have the same name')
    this.#checkSize(contents.messages.reduce((sum, { start, end }) => sum + end - start, 0))
    if (contents.messages.filter(({ dictionary }) => dictionary?.isDelta).length > MAX_DELTAS)
      throw new UnreadableError(
        `it has more than ${MAX_DELTAS} dictionary deltas; write larger batches, or plain strings instead of dictionaries`,
      )
    this.#tables = this.#decode()
  }

  async firstCell(column: string): Promise<unknown> {
    const table = (this.#peeked ??= await this.#next())
    return await withSafeErrors('Arrow', () => {
      const batch = table && this.#getBatches(table, column).find(({ length }) => length > 0)
      return batch && toPlain(batch.at(0))
    })
  }

  async *batches(): AsyncGenerator<ReadBatch> {
    let first = 0
    for (let table = this.#peeked ?? (await this.#next()); table; table = await this.#next()) {
      this.#peeked = undefined
      const place = { table, first }
      yield (column) => this.#read(column, place)
      first += table.numRows
    }
  }

  async *#read(column: string, { table, first }: { table: Table; first: number }): AsyncGenerator<Cells> {
    let batchStart = first
    for (const batch of await withSafeErrors('Arrow', () => this.#getBatches(table, column))) {
      const step = Math.ceil((PART_CELLS * batch.length) / countCells(batch))
      for (let start = 0; start < batch.length; start += step) {
        const cells = await withSafeErrors('Arrow', () =>
          sliceCells(batch, start, Math.min(batch.length, start + step)),
        )
        yield { first: batchStart + start, cells }
      }
      batchStart += batch.length
    }
  }

  #getBatches(table: Table, column: string): readonly Batch<unknown>[] {
    const { data } = table.getChildAt(this.#columnIndices.get(column) ?? -1)
    for (const batch of data) checkBatch(batch)
    return data
  }

  async #next(): Promise<Table | undefined> {
    return await withSafeErrors('Arrow', async () => (await this.#tables.next()).value)
  }

  async *#decode(): AsyncGenerator<Table, undefined> {
    const { schema, messages } = this.#contents
    const dictionaries = new Map<number, Uint8Array[]>()
    let pending = { messages: [schema], rows: 0, bytes: 0 }
    let total = 0
    let repeated = schema.length
    for (const message of messages) {
      const { bytes, size } = await loadMessage(this.#file, message)
      total += size
      this.#checkSize(total)
      pending.messages.push(bytes)
      pending.rows += message.rows
      pending.bytes += size
      if (message.dictionary) repeated += size
      storeDictionary(dictionaries, message, bytes)
      if (pending.rows === 0 || pending.bytes < Math.max(MIN_DECODED_BYTES, repeated)) continue
      yield decodeTable(pending)
      pending = { messages: [schema, ...[...dictionaries.values()].flat()], rows: 0, bytes: 0 }
    }
    if (pending.rows > 0) yield decodeTable(pending)
  }

  #checkSize(bytes: number): void {
    if (bytes > this.#maximumBytes)
      throw new UnreadableError(`its columns have more than ${this.#maximumBytes} bytes`)
  }
}

function storeDictionary(all: Map<number, Uint8Array[]>, { dictionary }: Message, bytes: Uint8Array): void {
  if (dictionary?.isDelta) all.get(dictionary.id)?.push(bytes)
  else if (dictionary) all.set(dictionary.id, [bytes])
}

function decodeTable({ messages, rows }: { messages: Uint8Array[]; rows: number }): Table {
  const encode = (): never => {
    throw new Error('compression is not supported')
  }
  setCompressionCodec(CompressionType.LZ4_FRAME, { encode, decode: decompressLz4Frame })
  setCompressionCodec(CompressionType.ZSTD, { encode, decode: decompressZstd })
  const table = tableFromIPC(messages, { useBigInt: true, useBigIntTimestamp: true })
  if (table.children.some(({ length }) => length !== rows))
    throw new Error('column length differs from the batch length')
  return table
}

function decompressZstd(input: Uint8Array, size: number): Uint8Array {
  const bytes = zstdDecompressSync(input, { maxOutputLength: Math.max(1, size) })
  if (bytes.length !== size) throw new Error('a buffer is too short')
  // Typed arrays must be aligned.
  return bytes.byteOffset % 8 === 0 ? bytes : new Uint8Array(bytes)
}

function sliceCells(batch: Batch<unknown>, start: number, end: number): ArrayLike<unknown> {
  const cells = batch.slice(start, end) as ArrayLike<unknown>
  const type = getValueType(batch.type)
  if (BINARIES.has(type.typeId)) return Array.from(cells, decodeBytes)
  return 'children' in type && type.typeId !== Type.Map ? Array.from(cells, toPlain) : cells
}

/** Ids may be binary, such as UUIDs. The 0x prefix keeps their hex digits from being parsed as a number. */
function decodeBytes(cell: unknown): unknown {
  if (!(cell instanceof Uint8Array)) return cell
  const bytes = Buffer.from(cell)
  return isUtf8(bytes) ? bytes.toString() : `0x${bytes.toString('hex')}`
}

/** Converts the library's typed-array lists to plain arrays. A typed array would be treated as one value. */
function toPlain(cell: unknown): unknown {
  if (typeof cell !== 'object' || cell === null) return cell
  if (Array.isArray(cell) || ArrayBuffer.isView(cell)) return Array.from(cell as unknown[], toPlain)
  return Object.fromEntries(Object.entries(cell).map(([name, inside]) => [name, toPlain(inside)]))
}

/** The library's types mark these fields as required, but only some batch types have them. */
type AnyBatch = Pick<Batch<unknown>, 'length' | 'type'> & {
  readonly children?: readonly AnyBatch[]
  readonly values?: ArrayLike<unknown>
  readonly offsets?: ArrayLike<number | bigint>
  readonly sizes?: ArrayLike<number | bigint>
}

function countCells({ length, children = [] }: AnyBatch): number {
  return children.reduce((sum, child) => sum + countCells(child), length)
}

/** The library trusts lengths and offsets; a corrupt one could make it allocate billions of values. */
function checkBatch(batch: AnyBatch): void {
  const { length, children = [], values, offsets, type } = batch
  const capacity =
    offsets?.length ?? (values ? values.length * (type.typeId === Type.Bool ? 8 : 1) : Infinity)
  if (length > capacity) throw new Error('a buffer is too short')
  if (children[0]) checkLists(batch, children[0].length)
  for (const inside of children) checkBatch(inside)
}

/** @param capacity total number of values in all lists */
function checkLists({ length, offsets, sizes, type }: AnyBatch, capacity: number): void {
  if (type.typeId === Type.FixedSizeList && length * type.stride > capacity)
    throw new Error('lists are longer than their values')
  if (!offsets || type.typeId === Type.Union) return
  for (let row = 0; row < offsets.length && row <= length; row++) {
    const start = Number(offsets[row])
    if (start < 0 || start + Number(sizes?.[row] ?? 0) > capacity)
      throw new Error('list offsets are out of bounds')
  }
}
