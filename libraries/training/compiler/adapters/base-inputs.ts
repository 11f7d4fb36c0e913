/*
 * Rewrites a graph to read base weights in their stored format. Each consumer of an int8 weight dequantizes its own
 * short-lived copy; embedding tables dequantize only the gathered rows.
 */
import { GraphBuilder } from '../../graph/builder.ts'
import { removeDeadNodes } from '../../graph/dead-code.ts'
import { type Attribute, type Graph, int, getInt, type Node, listAllValueNames } from '../../graph/graph.ts'
import { type BaseWeight, getWeightInputs } from '../frontend/base-weights.ts'

type Weights = ReadonlyMap<string, BaseWeight>

export function addBaseInputs(graph: Graph, base: readonly BaseWeight[]): Graph {
  if (base.length === 0) return graph
  const weights = new Map(base.map((weight) => [weight.name, weight]))
  const inputs = [...graph.inputs.filter(({ name }) => !weights.has(name)), ...base.flatMap(getWeightInputs)]
  const names = new GraphBuilder([...listAllValueNames(graph), ...inputs.map(({ name }) => name)])
  return { ...insertDequantization(graph, weights, names), inputs }
}

function insertDequantization(graph: Graph, weights: Weights, names: GraphBuilder): Graph {
  const copies = names.body()
  const others = names.body()
  const transposes = new Map(
    graph.nodes
      .filter(({ op, inputs }) => op === 'Transpose' && weights.has(inputs[0] ?? ''))
      .map((node) => [node.outputs[0], node]),
  )
  const dequantize = (name: string): string => {
    const transpose = transposes.get(name)
    if (transpose) return copies.add('Transpose', transpose.inputs.map(dequantize), transpose.attributes)
    const rounded = weights.get(name)?.rounded
    return rounded ? copies.add('DequantizeLinear', [rounded.levels, rounded.steps], { axis: int(0) }) : name
  }
  const inBody = (attribute: Attribute): Attribute =>
    attribute.kind === 'graph'
      ? { kind: 'graph', value: insertDequantization(attribute.value, weights, names) }
      : attribute
  for (const node of graph.nodes) {
    const attributes = Object.entries(node.attributes).map(([key, value]) => [key, inBody(value)] as const)
    others.append(
      rewriteGather(others, node, weights) ?? {
        ...node,
        inputs: node.inputs.map(dequantize),
        attributes: Object.fromEntries(attributes),
      },
    )
  }
  // With the copies listed first, ONNX Runtime computes each copy just before its use, which saves memory.
  const nodes = [...copies.nodes, ...others.nodes]
  return removeDeadNodes({
    ...graph,
    nodes,
    initializers: new Map([...graph.initializers, ...others.initializers]),
  })
}

/** Returns the replacement for a Gather from an int8 table, or undefined for any other node. */
function rewriteGather(builder: GraphBuilder, node: Node, weights: Weights): Node | undefined {
  const [table = '', indices = ''] = node.inputs
  const weight = weights.get(table)
  if (node.op !== 'Gather' || getInt(node, 'axis', 0) !== 0 || !weight?.rounded) return undefined
  const { levels, steps } = weight.rounded
  const column = builder.reshape(
    steps,
    weight.value.shape.map((size, axis) => (axis === 0 ? size : 1)),
  )
  const rows = builder.cast(builder.add('Gather', [levels, indices]), 'float32')
  return { ...node, op: 'Mul', inputs: [rows, builder.add('Gather', [column, indices])], attributes: {} }
}
