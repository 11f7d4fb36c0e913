/* Wraps typed arrays as ONNX Runtime tensors without copying, so a graph sees the array's contents at run time. */
import { Tensor } from '../onnx/onnx-runtime.ts'

import { elementCount, type TrainingManifest } from '../manifest.ts'
import type { Batch, Samples } from './samples.ts'

export type Tensors = Record<string, Tensor>

export function tensor(data: Float32Array | Int32Array | BigInt64Array, shape: readonly number[]): Tensor {
  if (data instanceof BigInt64Array) return new Tensor('int64', data, shape)
  return data instanceof Int32Array ? new Tensor('int32', data, shape) : new Tensor('float32', data, shape)
}

export function sampleTensors({ input, label }: TrainingManifest, { x, y, count }: Samples): Tensors {
  return {
    [input.name]: tensor(x, [count, ...input.shape.slice(1)]),
    [label.name]: tensor(y, [count, ...label.shape.slice(1)]),
  }
}

export function batchTensors(manifest: TrainingManifest, { x, y, weight }: Batch): Tensors {
  const count = weight.length
  return { ...sampleTensors(manifest, { x, y, count }), [manifest.sampleWeight]: tensor(weight, [count]) }
}

/** Slices the flat parameter vector into tensors, keyed by graph input name or by step output name. */
export function parameterTensors(
  manifest: TrainingManifest,
  vector: Float32Array,
  key: 'name' | 'output',
): Tensors {
  const tensors: Tensors = {}
  for (const parameter of manifest.parameters) {
    const end = parameter.offset + elementCount(parameter.shape)
    tensors[parameter[key]] = tensor(vector.subarray(parameter.offset, end), parameter.shape)
  }
  return tensors
}
