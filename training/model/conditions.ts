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

import { sizedInputs } from './batch-axis.ts'
import { load } from '../compiler/discover.ts'
import { FreshNames } from './fresh-names.ts'
import type { ValueInfo } from './graph.ts'
import { valuesIn, valuesReadBy } from './graph-values.ts'
import { zerosOf } from '../compiler/inputs.ts'
import { listInitializers } from './listed-initializers.ts'
import { isCondition } from './loops.ts'
import { elementCount } from '../manifest.ts'
import { decodeModel, readModel } from './model.ts'
import * as ort from '../runtime/onnx-runtime.ts'
import { writeTensor } from './tensor-proto.ts'

/** A condition that is equal for both batch sizes is assumed constant. Size 1 is avoided because it may be squeezed. */
const BATCHES = [2, 3]

/** Returns the bytes unchanged if no condition depends only on shapes. */
export async function withKnownConditions(bytes: Uint8Array): Promise<Uint8Array> {
  const model = decodeModel(bytes)
  const { graph } = model
  const conditions = graph ? conditionsOfShapes(graph) : []
  if (!graph || conditions.length === 0) return bytes
  const { inputs } = readModel(bytes)
  const values = await Promise.all(
    BATCHES.map((batch) => valuesOf(model, conditions, sizedInputs(inputs, batch))),
  )
  const names = new FreshNames(valuesIn(graph))
  for (const condition of conditions) {
    const [value, ...others] = values.map((of) => of.get(condition))
    if (value === undefined || others.some((other) => other !== value)) continue
    const name = names.from('condition')
    graph.initializer.push(writeTensor(name, { type: 'bool', shape: [], data: Uint8Array.of(value) }))
    for (const node of graph.node.filter((each) => isCondition(each) && each.input[0] === condition))
      node.input[0] = name
  }
  listInitializers(model)
  return toBinary(ModelProtoSchema, model)
}

function conditionsOfShapes(graph: GraphProto): string[] {
  const initializers = new Set(graph.initializer.map(({ name }) => name))
  const ofData = new Set(graph.input.map(({ name }) => name).filter((name) => !initializers.has(name)))
  for (const node of graph.node) {
    if (['Shape', 'Size'].includes(node.opType)) continue
    const isOfData =
      /^(Random|Bernoulli|Multinomial)/.test(node.opType) ||
      valuesReadBy(node).some((name) => ofData.has(name))
    if (isOfData) for (const name of node.output) ofData.add(name)
  }
  const conditions = graph.node.filter(isCondition).map(({ input: [condition = ''] }) => condition)
  return [...new Set(conditions)].filter((name) => !ofData.has(name) && !initializers.has(name))
}

/** Returns an empty map if a non-batch dimension is dynamic or the model fails at this batch size. */
async function valuesOf(
  model: ModelProto,
  conditions: readonly string[],
  inputs: readonly (ValueInfo & { shape: number[] })[],
): Promise<ReadonlyMap<string, number>> {
  if (!model.graph || inputs.some(({ shape }) => shape.some(Number.isNaN))) return new Map()
  const graph = create(GraphProtoSchema, { ...model.graph, ...onWayTo(model.graph, conditions) })
  const session = await load(toBinary(ModelProtoSchema, create(ModelProtoSchema, { ...model, graph })))
  try {
    const feeds = inputs.map(({ name, type, shape }) => {
      return [name, new ort.Tensor(type, zerosOf(type, elementCount(shape)), shape)] as const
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
function onWayTo(graph: GraphProto, values: readonly string[]): Pick<GraphProto, 'node' | 'output'> {
  const wanted = new Set(values)
  const node = graph.node.toReversed().filter((each) => {
    const isWanted = each.output.some((name) => wanted.has(name))
    if (isWanted) for (const name of valuesReadBy(each)) wanted.add(name)
    return isWanted
  })
  return { node: node.toReversed(), output: values.map((name) => create(ValueInfoProtoSchema, { name })) }
}
