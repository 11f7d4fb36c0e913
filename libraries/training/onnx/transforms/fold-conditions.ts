/*
 * Constant-folds If conditions that depend only on shapes, such as those PyTorch exports for squeeze. ONNX Runtime
 * evaluates them and the results are stored as initializers, so that unroll.ts can inline the taken branch.
 */
import { create, toBinary } from '@bufbuild/protobuf'
import {
  type GraphProto,
  GraphProtoSchema,
  type ModelProto,
  ModelProtoSchema,
  ValueInfoProtoSchema,
} from 'onnx-buf'

import { withBatchSize } from '../batch-axis.ts'
import { FreshNames } from '../../graph/fresh-names.ts'
import { type ValueInfo, allocateZeros } from '../../graph/graph.ts'
import { listDefinedValues, listNodeReads } from '../proto/graph-values.ts'
import { addInitializerInputs } from '../proto/initializer-inputs.ts'
import { isIfNode } from '../unroll.ts'
import { elementCount } from '../../manifest.ts'
import { decodeModel, readModel } from '../read.ts'
import * as ort from '../onnx-runtime.ts'
import { writeTensor } from '../proto/tensor-proto.ts'
import { loadSession } from '../load-session.ts'

/** A condition is assumed constant if it is equal at both batch sizes. A size of 1 could be squeezed away. */
const BATCHES = [2, 3]

/** Returns the bytes unchanged if no condition depends only on shapes. */
export async function foldShapeConditions(bytes: Uint8Array): Promise<Uint8Array> {
  const model = decodeModel(bytes)
  const { graph } = model
  const conditions = graph ? findShapeConditions(graph) : []
  if (!graph || conditions.length === 0) return bytes
  const { inputs } = readModel(bytes)
  const values = await Promise.all(
    BATCHES.map((batch) => evaluateConditions(model, conditions, withBatchSize(inputs, batch))),
  )
  const names = new FreshNames(listDefinedValues(graph))
  for (const condition of conditions) {
    const [value, ...others] = values.map((of) => of.get(condition))
    if (value === undefined || others.some((other) => other !== value)) continue
    const name = names.from('condition')
    graph.initializer.push(writeTensor(name, { type: 'bool', shape: [], data: Uint8Array.of(value) }))
    for (const node of graph.node.filter((each) => isIfNode(each) && each.input[0] === condition))
      node.input[0] = name
  }
  addInitializerInputs(model)
  return toBinary(ModelProtoSchema, model)
}

function findShapeConditions(graph: GraphProto): string[] {
  const initializers = new Set(graph.initializer.map(({ name }) => name))
  const dataDependent = new Set(graph.input.map(({ name }) => name).filter((name) => !initializers.has(name)))
  for (const node of graph.node) {
    if (['Shape', 'Size'].includes(node.opType)) continue
    const isDataDependent =
      /^(Random|Bernoulli|Multinomial)/.test(node.opType) ||
      listNodeReads(node).some((name) => dataDependent.has(name))
    if (isDataDependent) for (const name of node.output) dataDependent.add(name)
  }
  const conditions = graph.node.filter(isIfNode).map(({ input: [condition = ''] }) => condition)
  return [...new Set(conditions)].filter((name) => !dataDependent.has(name) && !initializers.has(name))
}

/** Returns an empty map if a non-batch dimension is dynamic or the model fails at this batch size. */
async function evaluateConditions(
  model: ModelProto,
  conditions: readonly string[],
  inputs: readonly (ValueInfo & { shape: number[] })[],
): Promise<ReadonlyMap<string, number>> {
  if (!model.graph || inputs.some(({ shape }) => shape.some(Number.isNaN))) return new Map()
  const graph = create(GraphProtoSchema, { ...model.graph, ...extractSubgraph(model.graph, conditions) })
  const session = await loadSession(toBinary(ModelProtoSchema, create(ModelProtoSchema, { ...model, graph })))
  try {
    const feeds = inputs.map(({ name, type, shape }) => {
      return [name, new ort.Tensor(type, allocateZeros(type, elementCount(shape)), shape)] as const
    })
    const results = await session.run(Object.fromEntries(feeds))
    return new Map(Object.entries(results).map(([name, { data }]) => [name, Number(data[0])]))
  } catch {
    return new Map()
  } finally {
    await session.release()
  }
}

/** Prunes the graph to the nodes that compute `values`, and makes those values its outputs. */
function extractSubgraph(graph: GraphProto, values: readonly string[]): Pick<GraphProto, 'node' | 'output'> {
  const needed = new Set(values)
  const node = graph.node.toReversed().filter((each) => {
    const isNeeded = each.output.some((name) => needed.has(name))
    if (isNeeded) for (const name of listNodeReads(each)) needed.add(name)
    return isNeeded
  })
  return { node: node.toReversed(), output: values.map((name) => create(ValueInfoProtoSchema, { name })) }
}
