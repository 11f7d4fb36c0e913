// Indexes Arrow messages by reading only their headers. This lets the reader check limits before it reads any data, and
// decode batches incrementally. Field numbers follow Arrow's Message.fbs and File.fbs.
import type { FileHandle } from 'node:fs/promises'

import { readBytes } from '../common/columnar.ts'
import { FlatTable } from './flatbuffer.ts'

const MAGIC = 'ARROW1'
const CONTINUATION = -1
const SCHEMA = 1
const DICTIONARY = 2
const RECORDS = 3
const MESSAGE = { type: 1, header: 2, bodyLength: 3, metadata: 4 }
const BATCH = { length: 0, nodes: 1, buffers: 2, compression: 3, variadic: 4 }
const DICTIONARY_BATCH = { id: 0, data: 1, isDelta: 2 }
const FOOTER = { schema: 1, dictionaries: 2, batches: 3 }
const BLOCK_BYTES = 24
const PAIR_BYTES = 16
const MAX_HEADER_BYTES = 256 * 2 ** 20

export interface Message {
  readonly start: number
  readonly end: number
  /** The row count. A dictionary message has 0 rows. */
  readonly rows: number
  readonly dictionary?: { readonly id: number; readonly isDelta: boolean }
  readonly compression?: string
}

export interface MessageIndex {
  /** The schema, encoded as a stream message. */
  readonly schema: Uint8Array
  /** Dictionaries come before the batches that use them. */
  readonly messages: readonly Message[]
  /** Set if the stream is truncated: the row count of the incomplete message, or 0 if unknown. */
  readonly cutOff?: Pick<Message, 'rows'>
}

export async function indexMessages(file: FileHandle): Promise<MessageIndex> {
  const { size } = await file.stat()
  const start = await readView(file, 0, Math.min(size, MAGIC.length))
  return await (Buffer.from(start.buffer).toString('latin1') === MAGIC ? scanFile : scanStream)(file, size)
}

/** Reads a message and computes its decompressed size. */
export async function loadMessage(
  file: FileHandle,
  { start, end }: Message,
): Promise<{ bytes: Uint8Array; size: number }> {
  const view = await readView(file, start, end)
  const { head, body } = parsePrefix(view)
  const batch = getRecordBatch(new FlatTable(new DataView(view.buffer, head, body - head)))
  const offsets = batch.longs(BATCH.buffers, PAIR_BYTES)
  const isCompressed = batch.table(BATCH.compression) !== undefined
  let size = 0
  for (const [index, length] of batch.longs(BATCH.buffers, PAIR_BYTES, 8).entries()) {
    const at = body + (offsets[index] ?? 0)
    if (at + length > view.byteLength) throw new RangeError('buffer is out of bounds')
    size += isCompressed && length > 0 ? Math.max(length, Number(view.getBigInt64(at, true))) : length
  }
  return { bytes: new Uint8Array(view.buffer), size }
}

export function parseSchemaHeader(bytes: Uint8Array): FlatTable {
  const { head, body } = parsePrefix(new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength))
  const { buffer, byteOffset, byteLength } = bytes.subarray(head, body)
  const message = new FlatTable(new DataView(buffer, byteOffset, byteLength))
  if (message.byte(MESSAGE.type) !== SCHEMA) throw new RangeError('no schema')
  return required(message.table(MESSAGE.header))
}

/** Only the footer is reliable: polars writes dictionaries last, and its first message has no prefix. */
async function scanFile(file: FileHandle, size: number): Promise<MessageIndex> {
  const end = size - MAGIC.length - 4
  const tail = await readView(file, end, size)
  const length = tail.getUint32(0, true)
  if (Buffer.from(tail.buffer, 4).toString('latin1') !== MAGIC || length > MAX_HEADER_BYTES)
    throw new RangeError('no footer')
  const view = await readView(file, end - length, end)
  const footer = new FlatTable(view)
  const messages: Message[] = []
  for (const start of [FOOTER.dictionaries, FOOTER.batches].flatMap((field) =>
    footer.longs(field, BLOCK_BYTES),
  )) {
    const message = toMessage(required(await readHeader(file, start, size)))
    if (message.end > size) throw new RangeError('message extends past the end of the file')
    messages.push(message)
  }
  return { schema: toSchemaMessage(view, footer), messages }
}

async function scanStream(file: FileHandle, size: number): Promise<MessageIndex> {
  const { end } = required(await readHeader(file, 0, size))
  if (end > size) throw new RangeError('no schema')
  const contents = { schema: new Uint8Array(await readBytes(file, 0, end)), messages: [] as Message[] }
  for (let at = end; at < size;) {
    const header = await readHeader(file, at, size)
    if (!header) return (await isEndMarker(file, at, size)) ? contents : { ...contents, cutOff: { rows: 0 } }
    const message = toMessage(header)
    if (message.end > size) return { ...contents, cutOff: message }
    contents.messages.push(message)
    at = message.end
  }
  return contents
}

async function isEndMarker(file: FileHandle, at: number, size: number): Promise<boolean> {
  if (size - at < 8 || (await readView(file, at, at + 8)).getInt32(4, true) !== 0) return false
  if (size - at > 8) throw new RangeError('unexpected data after the end of the stream')
  return true
}

interface Header {
  readonly start: number
  readonly end: number
  readonly table: FlatTable
}

/** Returns undefined at the end-of-stream marker or if the file is truncated. */
async function readHeader(file: FileHandle, start: number, size: number): Promise<Header | undefined> {
  if (start + 8 > size) return undefined
  const { head, body } = parsePrefix(await readView(file, start, start + 8))
  if (body === head || start + body > size) return undefined
  const table = new FlatTable(await readView(file, start + head, start + body))
  return { start, end: start + body + table.long(MESSAGE.bodyLength), table }
}

function toMessage({ start, end, table }: Header): Message {
  const batch = getRecordBatch(table)
  // Bounds-check these counts, because the library trusts them.
  batch.count(BATCH.nodes, PAIR_BYTES)
  batch.count(BATCH.variadic, 8)
  table.count(MESSAGE.metadata, 4)
  const codec = batch.table(BATCH.compression)?.byte(0)
  const message = { start, end, ...(codec !== undefined && { compression: codec === 0 ? 'lz4' : 'zstd' }) }
  if (table.byte(MESSAGE.type) === RECORDS) return { ...message, rows: batch.long(BATCH.length) }
  const header = required(table.table(MESSAGE.header))
  const isDelta = header.byte(DICTIONARY_BATCH.isDelta) !== 0
  return { ...message, rows: 0, dictionary: { id: header.long(DICTIONARY_BATCH.id), isDelta } }
}

function getRecordBatch(message: FlatTable): FlatTable {
  const type = message.byte(MESSAGE.type)
  const header = message.table(MESSAGE.header)
  if (type === RECORDS) return required(header)
  return required(type === DICTIONARY ? header?.table(DICTIONARY_BATCH.data) : undefined)
}

/** Returns the offsets of a message's header and body. Arrow before 0.15 wrote no continuation marker. */
function parsePrefix(view: DataView): { head: number; body: number } {
  const head = view.getInt32(0, true) === CONTINUATION ? 8 : 4
  const length = view.getUint32(head - 4, true)
  if (length > MAX_HEADER_BYTES) throw new RangeError('a header is too long')
  return { head, body: head + length }
}

/** Wraps the footer's schema as a stream message by prepending a Message table that points to it. */
function toSchemaMessage(view: DataView, footer: FlatTable): Uint8Array {
  const head = Buffer.alloc(40)
  const table = head.subarray(8)
  head.writeInt32LE(CONTINUATION, 0)
  head.writeUInt32LE(table.length + view.byteLength, 4)
  table.writeUInt32LE(16, 0)
  // The vtable: its size, the table's size, and the offsets of version, type and header.
  for (const [index, value] of [10, 12, 8, 10, 4].entries()) table.writeUInt16LE(value, 4 + index * 2)
  table.writeInt32LE(12, 16)
  table.writeUInt32LE(table.length + required(footer.table(FOOTER.schema)).position - 20, 20)
  table.writeUInt16LE(footer.byte(0), 24)
  table.writeUInt8(SCHEMA, 26)
  return Buffer.concat([head, new Uint8Array(view.buffer)])
}

async function readView(file: FileHandle, start: number, end: number): Promise<DataView<ArrayBuffer>> {
  if (start < 0) throw new RangeError('negative file offset')
  return new DataView(await readBytes(file, start, end))
}

function required<Value>(value: Value | undefined): Value {
  if (value === undefined) throw new RangeError('message is incomplete')
  return value
}
