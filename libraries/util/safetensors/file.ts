// Reads and writes safetensors files.
import type { FileHandle } from 'node:fs/promises'

import {
  findDataStart,
  type Header,
  LENGTH_BYTES,
  parseHeader,
  planFile,
  SafetensorsError,
  type TensorInfo,
} from './header.ts'

export interface Tensor extends TensorInfo {
  /** Little-endian, in row-major order. */
  readonly data: Uint8Array
}

/** The tensors' data are views into `bytes`. Throws SafetensorsError. */
export function decodeSafetensors(bytes: Uint8Array): { tensors: Tensor[]; metadata: Header['metadata'] } {
  const { tensors, metadata } = parseHeader(bytes)
  const withData = tensors.map(({ start, byteLength, ...info }) => ({
    ...info,
    data: bytes.subarray(start, start + byteLength),
  }))
  return { tensors: withData, metadata }
}

/** Returns the pieces of a file, without copying the tensors' data. */
export function listPieces(tensors: readonly Tensor[], metadata?: Header['metadata']): Uint8Array[] {
  const planned = planFile(tensors, metadata)
  return [planned.header, ...planned.tensors.map(({ data }) => data)]
}

export function encodeSafetensors(tensors: readonly Tensor[], metadata?: Header['metadata']): Uint8Array {
  return Buffer.concat(listPieces(tensors, metadata))
}

/** Reads and validates only the header. Throws SafetensorsError. */
export async function readHeader(file: FileHandle): Promise<Header> {
  const { size } = await file.stat()
  const start = await readExactly(file, new Uint8Array(Math.min(size, LENGTH_BYTES + 1)), 0)
  return parseHeader(await readExactly(file, new Uint8Array(findDataStart(start, size)), 0), size)
}

/** Fills `into` and returns it. */
export async function readExactly(file: FileHandle, into: Uint8Array, position: number): Promise<Uint8Array> {
  for (let filled = 0; filled < into.length;) {
    const { bytesRead } = await file.read(into, filled, into.length - filled, position + filled)
    if (bytesRead === 0) throw new SafetensorsError('the file was truncated while it was read')
    filled += bytesRead
  }
  return into
}
