// Locates the weights in an ONNX or safetensors file without copying them, so a large model is in memory only once.
import { decodeModel } from '#training/onnx/read.ts'
import { canBeTrainable, findConstantWeights } from '#training/onnx/proto/constant-weights.ts'
import type { TensorProto } from 'onnx-buf'
import { countBytes, isSafetensors, parseHeader } from '#util/safetensors/header.ts'
import { WEIGHT_DTYPES, type WeightDtype } from './half-weights.ts'

export const MAX_DIMENSIONS = 8

export interface StoredWeight {
  readonly name: string
  readonly shape: readonly number[]
  /** Absent means F32. */
  readonly dtype?: WeightDtype | undefined
  /** Byte offset in the file. */
  readonly offset: number
}

/**
 * Returns the weights in file order: float32 tensors that are stored as raw bytes and, in a safetensors file, 16-bit
 * floats too. Throws ModelError or SafetensorsError for an invalid file.
 */
export function locateWeights(file: Uint8Array): StoredWeight[] {
  if (isSafetensors(file)) return locateInSafetensors(file)
  const { graph } = decodeModel(file)
  if (!graph) return []
  const inNodes = [...findConstantWeights(graph)].flatMap(([name, { t }]) => (t ? [{ name, tensor: t }] : []))
  const inList = graph.initializer.filter(canBeTrainable).map((tensor) => ({ name: tensor.name, tensor }))
  return [...inNodes, ...inList]
    .flatMap(({ name, tensor }) => locateTensor(file, name, tensor))
    .sort((a, b) => a.offset - b.offset)
}

export function weightBytes({ shape, dtype = 'F32' }: Pick<StoredWeight, 'shape' | 'dtype'>): number {
  return countBytes({ dtype, shape })
}

function locateInSafetensors(file: Uint8Array): StoredWeight[] {
  return parseHeader(file).tensors.flatMap(({ name, shape, start, byteLength, ...tensor }) => {
    const dtype = WEIGHT_DTYPES.find((each) => each === tensor.dtype)
    if (!dtype || byteLength === 0 || shape.length > MAX_DIMENSIONS) return []
    return [{ name, shape, offset: start, ...(dtype !== 'F32' && { dtype }) }]
  })
}

function locateTensor(file: Uint8Array, name: string, { dims, rawData }: TensorProto): StoredWeight[] {
  const shape = dims.map(Number)
  // `rawData` is a view into the file. It is empty if the exporter stored the values as a list instead.
  const isInFile = rawData.buffer === file.buffer && rawData.length > 0
  if (!isInFile || rawData.length !== weightBytes({ shape })) return []
  return [{ name, shape, offset: rawData.byteOffset - file.byteOffset }]
}
