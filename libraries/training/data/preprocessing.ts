/* Helpers for inserting nodes after a model's input or before its output. */
import { toBinary } from '@bufbuild/protobuf'
import {
  type GraphProto,
  type ModelProto,
  ModelProtoSchema,
  TensorProto_DataType,
  type ValueInfoProto,
} from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { type Node, type TensorValue, operator } from '../graph/graph.ts'
import { findLossGraph } from '../onnx/loss-graph.ts'
import { writeNode } from '../onnx/proto/graph-proto.ts'
import { listNodeReads } from '../onnx/proto/graph-values.ts'
import { LOSS_OUTPUT } from '../onnx/transforms/detached-loss.ts'
import { decodeModel } from '../onnx/read.ts'

const FLOAT: number = TensorProto_DataType.FLOAT

export function findInput({ input }: GraphProto, name: string): ValueInfoProto | undefined {
  return input.find((each) => each.name === name)
}

/** Returns the outputs that may be float32, except a model's own loss. */
export function listPredictions({ output }: GraphProto): ValueInfoProto[] {
  return output.filter(({ name, type }) => {
    const isFloat = type?.value.case !== 'tensorType' || [0, FLOAT].includes(type.value.value.elemType)
    return isFloat && (name !== LOSS_OUTPUT || output.length === 1)
  })
}

/** Prepends `nodes`, which compute `replacement` from `input`. Existing nodes then read `replacement` instead. */
export function insertPreprocessing(
  input: string,
  model: ModelProto,
  replacement: string,
  nodes: readonly Node[],
): void {
  redirectReads(model, input, replacement, 'preprocess the input')
  model.graph?.node.unshift(...nodes.map(writeNode))
}

/** Makes all nodes read `to` instead of `from`, including those of a stored loss. `action` is for the error message. */
export function redirectReads(model: ModelProto, from: string, to: string, action: string): void {
  for (const node of [model.graph, findLossGraph(model)].flatMap((graph) => graph?.node ?? [])) {
    if (node.attribute.some(({ g }) => g) && listNodeReads(node).includes(from))
      throw new ModelError(`cannot ${action}: node ${JSON.stringify(node.name)} reads it in a subgraph`)
    node.input = node.input.map((name) => (name === from ? to : name))
  }
}

/** Gives the model's Constant nodes the values of the `nodes` that have the same output. */
export function replaceConstants(bytes: Uint8Array, nodes: readonly Node[]): Uint8Array {
  const model = decodeModel(bytes)
  const replacements = nodes.map(writeNode)
  for (const node of model.graph?.node ?? []) {
    const other = replacements.find(({ output }) => output[0] === node.output[0])
    if (node.opType === 'Constant' && other) node.attribute = other.attribute
  }
  return toBinary(ModelProtoSchema, model)
}

export const constant = (name: string, value: TensorValue): Node =>
  operator('Constant', [], name, { value: { kind: 'tensor', value } })
