// Where the weights lie in an .onnx file. Nothing is copied: a large model is in memory once.
import { decodeModel } from '#training/model/model.ts'
import { mayLearn, weightsInNodes } from '#training/model/weights-in-nodes.ts'
import type { TensorProto } from 'onnx-buf'

export interface StoredWeight {
  readonly name: string
  readonly shape: readonly number[]
  /** Of its first byte in the file. */
  readonly offset: number
}

/**
 * Float32 tensors whose bytes the file has in one piece, in the order of the file.
 * @throws ModelError when the bytes are not an ONNX model
 */
export function weightsIn(file: Uint8Array): StoredWeight[] {
  const { graph } = decodeModel(file)
  if (!graph) return []
  const inNodes = [...weightsInNodes(graph)].flatMap(([name, { t }]) => (t ? [{ name, tensor: t }] : []))
  const inList = graph.initializer.filter(mayLearn).map((tensor) => ({ name: tensor.name, tensor }))
  return [...inNodes, ...inList]
    .flatMap(({ name, tensor }) => stored(file, name, tensor))
    .sort((a, b) => a.offset - b.offset)
}

export function bytesOf({ shape }: Pick<StoredWeight, 'shape'>): number {
  return shape.reduce((product, size) => product * size, Float32Array.BYTES_PER_ELEMENT)
}

function stored(file: Uint8Array, name: string, { dims, rawData }: TensorProto): StoredWeight[] {
  const shape = dims.map(Number)
  // The decoder gives views of the file; other writers may list the numbers one by one, and then there is nothing to view.
  const isInFile = rawData.buffer === file.buffer && rawData.length > 0
  if (!isInFile || rawData.length !== bytesOf({ shape })) return []
  return [{ name, shape, offset: rawData.byteOffset - file.byteOffset }]
}
