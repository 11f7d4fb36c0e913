// The header of a safetensors file: an 8-byte length, then JSON that locates each tensor in the data that follows.
// A header that passes validation covers the data exactly, without gaps or overlaps. Errors never quote the file.
import * as z from 'zod'

/** Bytes per element. Types with fewer than 8 bits are not supported. */
export const DTYPE_BYTES = {
  F64: 8,
  F32: 4,
  F16: 2,
  BF16: 2,
  F8_E4M3: 1,
  F8_E5M2: 1,
  F8_E8M0: 1,
  C64: 8,
  I64: 8,
  I32: 4,
  I16: 2,
  I8: 1,
  U64: 8,
  U32: 4,
  U16: 2,
  U8: 1,
  BOOL: 1,
} as const
export type Dtype = keyof typeof DTYPE_BYTES
export const Dtype = z.enum(Object.keys(DTYPE_BYTES) as Dtype[])

export interface TensorInfo {
  readonly name: string
  readonly dtype: Dtype
  readonly shape: readonly number[]
}

export interface StoredTensor extends TensorInfo {
  /** Position in the file, in bytes. */
  readonly start: number
  readonly byteLength: number
}

export interface Header {
  /** In the order of their data. Writers sort by type and name, so it is not the order of the model. */
  readonly tensors: readonly StoredTensor[]
  readonly metadata: Readonly<Record<string, string>>
}

export class SafetensorsError extends Error {
  override readonly name = 'SafetensorsError'
}

export const LENGTH_BYTES = 8
export const MAX_HEADER_BYTES = 16 * 1024 * 1024
const METADATA = '__metadata__'
const OPEN_BRACE = 0x7b

const size = z.int().min(0)
const Entry = z.object({ dtype: Dtype, shape: z.array(size).max(32), data_offsets: z.tuple([size, size]) })
const Metadata = z.record(z.string(), z.string())

export function countBytes({ dtype, shape }: Omit<TensorInfo, 'name'>): number {
  return shape.reduce<number>((product, dimension) => product * dimension, DTYPE_BYTES[dtype])
}

/** Tells a safetensors file from other formats by its first 9 bytes. It does not validate the file. */
export function isSafetensors(start: Uint8Array): boolean {
  return start[LENGTH_BYTES] === OPEN_BRACE && start.subarray(4, LENGTH_BYTES).every((byte) => byte === 0)
}

/** Returns the position of the data, given at least the file's first 9 bytes. */
export function findDataStart(start: Uint8Array, fileSize: number): number {
  if (!isSafetensors(start)) throw new SafetensorsError('the file does not start with a safetensors header')
  const length = new DataView(start.buffer, start.byteOffset).getUint32(0, true)
  if (length > MAX_HEADER_BYTES)
    throw new SafetensorsError(`the safetensors header is larger than ${MAX_HEADER_BYTES} bytes`)
  if (LENGTH_BYTES + length > fileSize) throw new SafetensorsError('the file ends inside its header')
  return LENGTH_BYTES + length
}

/** @param bytes the whole file, or at least its header */
export function parseHeader(bytes: Uint8Array, fileSize = bytes.byteLength): Header {
  const dataStart = findDataStart(bytes, fileSize)
  const entries = Object.entries(parseJson(bytes.subarray(LENGTH_BYTES, dataStart)))
  const metadata = Metadata.safeParse(entries.find(([name]) => name === METADATA)?.[1] ?? {})
  if (!metadata.success) throw new SafetensorsError("the header's metadata must map strings to strings")
  const tensors = entries
    .filter(([name]) => name !== METADATA)
    .map(([name, entry]) => toTensor(name, entry, dataStart))
    .sort((a, b) => a.start - b.start || a.byteLength - b.byteLength)
  let end = dataStart
  for (const { start, byteLength } of tensors) {
    if (start !== end) throw new SafetensorsError("the tensors' data overlap or leave gaps")
    end += byteLength
  }
  if (end > fileSize) throw new SafetensorsError('the file is truncated: it ends before its last tensor')
  if (end < fileSize) throw new SafetensorsError('the file has extra bytes after its last tensor')
  return { tensors, metadata: metadata.data }
}

function parseJson(bytes: Uint8Array): object {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)) as object
  } catch {
    throw new SafetensorsError('the safetensors header is not valid JSON')
  }
}

function toTensor(name: string, value: unknown, dataStart: number): StoredTensor {
  const { data: entry } = Entry.safeParse(value)
  if (!entry) throw new SafetensorsError('a tensor has an unsupported dtype, or an invalid shape or offsets')
  const [first, end] = entry.data_offsets
  if (end - first !== countBytes(entry))
    throw new SafetensorsError("a tensor's size does not match its dtype and shape")
  return { name, dtype: entry.dtype, shape: entry.shape, start: dataStart + first, byteLength: end - first }
}

export interface PlannedFile<Tensor extends TensorInfo> {
  readonly header: Uint8Array
  /** The order in which to write the data after the header. */
  readonly tensors: readonly Tensor[]
}

/** Wider types come first, so that each tensor is aligned for its type. Otherwise the order is kept. */
export function planFile<Tensor extends TensorInfo>(
  unsorted: readonly Tensor[],
  metadata: Header['metadata'] = {},
): PlannedFile<Tensor> {
  const tensors = unsorted.toSorted((a, b) => DTYPE_BYTES[b.dtype] - DTYPE_BYTES[a.dtype])
  const entries: [string, object][] = Object.keys(metadata).length > 0 ? [[METADATA, metadata]] : []
  let offset = 0
  for (const { name, dtype, shape } of tensors) {
    const end = offset + countBytes({ dtype, shape })
    entries.push([name, { dtype, shape, data_offsets: [offset, end] }])
    offset = end
  }
  const json = Buffer.from(JSON.stringify(Object.fromEntries(entries)))
  const length = Math.ceil(json.length / LENGTH_BYTES) * LENGTH_BYTES
  const header = Buffer.alloc(LENGTH_BYTES + length, ' ')
  header.writeBigUInt64LE(BigInt(length))
  json.copy(header, LENGTH_BYTES)
  return { header, tensors }
}
