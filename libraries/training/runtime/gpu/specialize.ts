/* Works around WebGPU provider bugs. The provider accepts some nodes but then fails or computes wrong results. */
import { create, fromBinary } from '@bufbuild/protobuf'
import { type GraphProto, ModelProtoSchema, type NodeProto, TensorProtoSchema } from 'onnx-buf'

import type { InferenceSession } from '../../onnx/onnx-runtime.ts'

import { DEFAULT_LIMITS } from '../../onnx/read.ts'
import { serializeModel } from '../../onnx/proto/serialize.ts'
import { toDataType, readTensor } from '../../onnx/proto/tensor-proto.ts'
import type { Tensors } from '../feeds.ts'
import { gpuOptions } from './provider.ts'

/** `fixed` holds the inputs that never change. They become initializers, so each is uploaded only once. */
export function specializeForGpu(
  compiled: Uint8Array,
  threads: number,
  fixed: Tensors = {},
): { file: Uint8Array; options: InferenceSession.SessionOptions } {
  const model = fromBinary(ModelProtoSchema, compiled)
  const { graph } = model
  if (!graph) throw new RangeError('the compiled file has no graph')
  const forCpu = nodesForCpu(graph)
  // A session option must list these nodes by name, so give each node a short, unique name.
  for (const [index, node] of forCpu.entries()) node.name = `~${index}`
  graph.input = graph.input.filter(({ name }) => !Object.hasOwn(fixed, name))
  for (const [name, { type, dims, data }] of Object.entries(fixed)) {
    const { buffer, byteOffset, byteLength } = data as Float32Array | Int8Array
    const rawData = new Uint8Array(buffer as ArrayBuffer, byteOffset, byteLength)
    const dataType = toDataType(type === 'int8' ? type : 'float32')
    graph.initializer.push(create(TensorProtoSchema, { name, dataType, dims: dims.map(BigInt), rawData }))
  }
  return {
    file: serializeModel(model),
    options: gpuOptions(
      threads,
      forCpu.map(({ name }) => name),
    ),
  }
}

function nodesForCpu(graph: GraphProto): NodeProto[] {
  return graph.node.flatMap((node) => [
    ...(failsOnGpu(node, graph) ? [node] : []),
    ...node.attribute.flatMap(({ g }) => (g ? nodesForCpu(g) : [])),
  ])
}

/** Known failures in the ONNX Runtime version pinned in package.json. gradients.test.ts has a case for each. */
function failsOnGpu({ opType, input, output, attribute }: NodeProto, { initializer }: GraphProto): boolean {
  if (opType === 'MaxPool') return output.length > 1
  if (opType === 'Conv' || opType === 'ConvTranspose')
    return attribute.some(
      ({ name, ints }) => ['kernel_shape', 'strides', 'dilations'].includes(name) && ints.length === 3,
    )
  const steps = opType === 'Slice' ? initializer.find(({ name }) => name === input[4]) : undefined
  return (
    steps !== undefined &&
    readTensor(steps, 'steps', DEFAULT_LIMITS).data.some((step: number | bigint) => step < -1)
  )
}
