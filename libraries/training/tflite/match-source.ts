/* Finds the translation of a .tflite model in an ONNX file, node for node. Throws if the file was edited. */
import { toBinary } from '@bufbuild/protobuf'
import { type GraphProto, type NodeProto, NodeProtoSchema } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { writeNode } from '../onnx/proto/graph-proto.ts'
import { toDataType } from '../onnx/proto/tensor-proto.ts'
import { decodeModel } from '../onnx/read.ts'
import { listTensors, type Tensor, type TfliteModel } from './file/model.ts'
import { applyRecipe } from './recipe.ts'
import { OPSET, translate } from './translate.ts'

/** Returns the graph, and the .tflite file that the metadata `key` stores. */
export function readImported(onnx: Uint8Array, key: string): { graph: GraphProto; stored: Uint8Array } {
  const { graph, opsetImport } = decodeModel(onnx)
  const stored = applyRecipe(onnx, key)
  if (!graph || !stored) throw editedError(`it has lost its metadata ${key}`)
  if (!opsetImport.some(({ domain, version }) => domain === '' && version === BigInt(OPSET)))
    throw editedError('it has another opset')
  return { graph, stored }
}

export function editedError(evidence: string): ModelError {
  return new ModelError(
    `the ONNX file was edited after its import from TensorFlow Lite (${evidence}); to publish both forms, make the ` +
      'change in the original model and use its .tflite file as the source',
  )
}

export function findWeights(source: TfliteModel, graph: GraphProto): Set<Tensor> {
  const constants = listTensors(source).filter(({ data }) => data)
  const byName = Map.groupBy(constants, ({ name }) => name)
  const weights = graph.initializer.map(({ name, dims, dataType, rawData }) => {
    const [tensor, other] = byName.get(name) ?? []
    const hasForm =
      tensor?.type === 'float32' && dataType === toDataType('float32') && tensor.shape.join() === dims.join()
    if (!hasForm || other || tensor.data?.length !== rawData.length)
      throw editedError(`initializer ${quote(name)} is new, or has another shape or type`)
    return tensor
  })
  return new Set(weights)
}

/** The nodes of the source within the ONNX graph, and the values that they read and compute. */
export interface Block {
  readonly start: number
  readonly end: number
  readonly reads: readonly string[]
  readonly results: readonly string[]
}

export function locateSource(source: TfliteModel, weights: ReadonlySet<Tensor>, graph: GraphProto): Block {
  const { inputs, outputs, nodes } = translate(source, weights)
  const start = graph.node.findIndex(({ output }) => output[0] === nodes[0]?.outputs[0])
  const found = start < 0 ? [] : graph.node.slice(start, start + nodes.length)
  if (found.length < nodes.length) throw editedError('it lacks nodes')
  const firstEnd = nodes.length - outputs.length
  const encode = (node: NodeProto): Uint8Array => toBinary(NodeProtoSchema, node)
  for (const [index, expected] of nodes.map(writeNode).entries()) {
    const actual = found[index] ?? expected
    if (index < inputs.length) expected.input = actual.input.slice(0, 1)
    if (index >= firstEnd) expected.output = actual.output.slice(0, 1)
    if (Buffer.compare(encode(actual), encode(expected)) !== 0)
      throw editedError(`node ${start + index}, ${actual.opType}, differs`)
  }
  return {
    start,
    end: start + nodes.length,
    reads: found.slice(0, inputs.length).map(({ input }) => input[0] ?? ''),
    results: found.slice(firstEnd).map(({ output }) => output[0] ?? ''),
  }
}
