// Locates the weights in an .onnx file without copying them, so a large model is in memory only once.
import { decodeModel } from '#training/onnx/read.ts'
import { canBeTrainable, findConstantWeights } from '#training/onnx/proto/constant-weights.ts'
import type { TensorProto } from 'onnx-buf'

export interface StoredWeight {
  readonly name: string
  readonly shape: readonly number[]
  /** Byte offset in the file. */
  readonly offset: number
}

/** Returns the float32 tensors stored as raw bytes, in file order. Throws ModelError for a non-ONNX file. */
export function locateWeights(file: Uint8Array): StoredWeight[] {
  const { graph } = decodeModel(file)
  if (!graph) return []
  const inNodes = [...findConstantWeights(graph)].flatMap(([name, { t }]) => (t ? [{ name, tensor: t }] : []))
  const inList = graph.initializer.filter(canBeTrainable).map((tensor) => ({ name: tensor.name, tensor }))
  return [...inNodes, ...inList]
    .flatMap(({ name, tensor }) => locateTensor(file, name, tensor))
    .sort((a, b) => a.offset - b.offset)
}

export function weightBytes({ shape }: Pick<StoredWeight, 'shape'>): number {
  return shape.reduce((product, size) => product * size, Float32Array.BYTES_PER_ELEMENT)
}

function locateTensor(file: Uint8Array, name: string, { dims, rawData }: TensorProto): StoredWeight[] {
  const shape = dims.map(Number)
  // `rawData` is a view into the file. It is empty if the exporter stored the values as a list instead.
  const isInFile = rawData.buffer === file.buffer && rawData.length > 0
  if (!isInFile || rawData.length !== weightBytes({ shape })) return []
  return [{ name, shape, offset: rawData.byteOffset - file.byteOffset }]
}
