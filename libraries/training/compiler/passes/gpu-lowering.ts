/*
 * Replaces operators that the WebGPU provider lacks with supported ones. The originals would run on the CPU, and the
 * GPU would wait while data is copied there and back. Results match up to float32 rounding.
 */
import { GraphBuilder, type Shape } from '../../graph/builder.ts'
import { removeDeadNodes } from '../../graph/dead-code.ts'
import { type Attribute, type Graph, int, getInt, type Node, listAllValueNames } from '../../graph/graph.ts'
import type { Shapes } from '../../onnx/shape-inference.ts'
import { maxPoolWithIndices } from './gpu-max-pool.ts'

/** Emits replacement nodes and returns their outputs, or returns undefined to keep the node. */
type Lowering = (builder: GraphBuilder, node: Node, getShape: (name: string) => Shape) => string[] | undefined

const LOWERINGS: Readonly<Record<string, Lowering>> = {
  Sum: (builder, { inputs }) => [inputs.reduce((sum, next) => builder.add('Add', [sum, next]))],
  LogSoftmax: (builder, node) => {
    const axes = builder.int64([getInt(node, 'axis', -1)])
    const shifted = builder.add('Sub', [...node.inputs, builder.add('ReduceMax', [...node.inputs, axes])])
    const total = builder.add('ReduceSum', [builder.add('Exp', [shifted]), axes], { keepdims: int(1) })
    return [builder.add('Sub', [shifted, builder.add('Log', [total])])]
  },
  Sign: (builder, { inputs }) => {
    const is = (op: string): string =>
      builder.cast(builder.add(op, [...inputs, builder.scalar(0)]), 'float32')
    return [builder.add('Sub', [is('Greater'), is('Less')])]
  },
  MaxPool: maxPoolWithIndices,
}

export function lowerForGpu(
  graph: Graph,
  shapes: Shapes,
  names = new GraphBuilder(listAllValueNames(graph)),
): Graph {
  const builder = names.body()
  const getShape = (name: string): Shape => shapes.get(name)?.shape ?? []
  const inBody = (attribute: Attribute): Attribute =>
    attribute.kind === 'graph'
      ? { kind: 'graph', value: lowerForGpu(attribute.value, shapes, names) }
      : attribute
  for (const node of graph.nodes) {
    const isFloat = shapes.get(node.inputs[0] ?? '')?.type === 'float32'
    const values = isFloat ? LOWERINGS[node.op]?.(builder, node, getShape) : undefined
    const attributes = Object.entries(node.attributes).map(([key, value]) => [key, inBody(value)] as const)
    const nodes = values?.map((value, index) => identity(value, node.outputs[index] ?? ''))
    for (const each of nodes ?? [{ ...node, attributes: Object.fromEntries(attributes) }])
      builder.append(each)
  }
  const initializers = new Map([...graph.initializers, ...builder.initializers])
  return removeDeadNodes({ ...graph, nodes: builder.nodes, initializers })
}

function identity(input: string, output: string): Node {
  return { op: 'Identity', name: '', inputs: [input], outputs: [output], attributes: {} }
}
