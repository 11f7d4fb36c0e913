/* Removes unused inputs, so that clients need not send them. tf2onnx creates them for Keras Normalization. */
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'

import type { Graph, ValueInfo } from '../../graph/graph.ts'
import { dropUnusedInitializers } from '../proto/graph-values.ts'
import { decodeModel, readModel } from '../read.ts'

export function findUnusedInputs({
  inputs,
  nodes,
  outputs,
}: Pick<Graph, 'inputs' | 'nodes' | 'outputs'>): string[] {
  if (!inputs.some(hasDynamicShape)) return []
  const used = new Set([...nodes.flatMap((node) => node.inputs), ...outputs.map(({ name }) => name)])
  return inputs.filter((input) => !hasDynamicShape(input) && !used.has(input.name)).map(({ name }) => name)
}

/** Returns the bytes unchanged if there are no unused inputs. */
export function removeUnusedInputs(bytes: Uint8Array): Uint8Array {
  const unused = findUnusedInputs(readModel(bytes))
  const model = decodeModel(bytes)
  if (unused.length === 0 || !model.graph) return bytes
  dropUnusedInitializers(model.graph, unused)
  return toBinary(ModelProtoSchema, model)
}

function hasDynamicShape({ shape }: ValueInfo): boolean {
  return shape.some((size) => typeof size !== 'number' || size < 1)
}
