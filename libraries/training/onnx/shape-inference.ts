/* Uses ONNX Runtime to infer all types and shapes, even in loop bodies. Input shapes must be static. */
import * as ort from './onnx-runtime.ts'

import { type Graph, getInt, type Node, type ValueInfo, getValuesRead } from '../graph/graph.ts'
import { COMPILED_OPSET, writeModel } from './write.ts'

export interface InferredType {
  type: string
  shape: readonly number[]
}

export type Shapes = ReadonlyMap<string, InferredType>

/** Returns one map for the graph and all its subgraphs, so value names must be unique across them. */
export async function inferShapes(graph: Graph): Promise<Map<string, InferredType>> {
  const values = await inferTopLevel(graph)
  for (const node of graph.nodes) {
    for (const body of getSubgraphs(node)) {
      const inner = await inferShapes(withCaptured(withSizes(body, node, values), graph, values))
      for (const [name, value] of inner) values.set(name, value)
    }
  }
  return values
}

export function getSubgraphs({ attributes }: Node): Graph[] {
  return Object.values(attributes).flatMap((attribute) =>
    attribute.kind === 'graph' ? [attribute.value] : [],
  )
}

/** Sets a Scan body's input shapes. State inputs keep their outer shape; scanned inputs lose their first axis. */
function withSizes(body: Graph, node: Node, outer: Shapes): Graph {
  if (node.op !== 'Scan') return body
  const states = body.inputs.length - getInt(node, 'num_scan_inputs', 0)
  const inputs = body.inputs.map((info, index) => {
    const given = outer.get(node.inputs[index] ?? '')?.shape ?? []
    return { ...info, shape: index < states ? [...given] : given.slice(1) }
  })
  return { ...body, inputs }
}

/** Turns a subgraph into a standalone graph whose captured values are inputs or initializers. */
function withCaptured(body: Graph, { initializers }: Graph, outer: Shapes): Graph {
  const node: Node = {
    op: '',
    name: '',
    inputs: [],
    outputs: [],
    attributes: { body: { kind: 'graph', value: body } },
  }
  const names = [...getValuesRead(node)]
  const captured = names.flatMap((name) => {
    const known = initializers.has(name) ? undefined : outer.get(name)
    return known ? [{ name, type: known.type as ValueInfo['type'], shape: [...known.shape] }] : []
  })
  const constants = names.flatMap((name) => {
    const value = initializers.get(name)
    return value ? [[name, value] as const] : []
  })
  return {
    ...body,
    inputs: [...body.inputs, ...captured],
    initializers: new Map([...constants, ...body.initializers]),
  }
}

async function inferTopLevel(graph: Graph): Promise<Map<string, InferredType>> {
  const produced = graph.nodes.flatMap(({ outputs }) => outputs.filter((name) => name !== ''))
  const outputs = produced.map((name) => ({ name }))
  const session = await ort.InferenceSession.create(
    writeModel({ ...graph, outputs }, 'inference', COMPILED_OPSET),
    { intraOpNumThreads: 1, interOpNumThreads: 1, logSeverityLevel: 4, graphOptimizationLevel: 'disabled' },
  )
  try {
    const values = new Map<string, InferredType>()
    for (const { name, type, shape } of graph.inputs)
      values.set(name, { type, shape: toStaticShape(name, shape) })
    for (const [name, { type, shape }] of graph.initializers) values.set(name, { type, shape })
    // A loop's trip count is unknown, so its scan outputs have no static shape.
    const looped = graph.nodes.flatMap(({ op, outputs: names }) => (op === 'Loop' ? names : []))
    const optional = new Set([...graph.outputs.map(({ name }) => name), ...looped, ...listUnshaped(graph)])
    for (const value of session.outputMetadata.filter((each) => each.isTensor)) {
      if (optional.has(value.name) && value.shape.some((size) => typeof size !== 'number')) continue
      values.set(value.name, { type: value.type, shape: toStaticShape(value.name, value.shape) })
    }
    copyShapesToUnshaped(graph, values)
    return values
  } finally {
    await session.release()
  }
}

/** ONNX Runtime may be unable to infer the outputs of a forward-only node. */
function listUnshaped({ nodes }: Graph): string[] {
  return nodes.filter(({ forwardOnly }) => forwardOnly).flatMap(({ outputs }) => outputs)
}

/** Gives those outputs the shape of the Reshape that follows them (operators/forward-only.ts). */
function copyShapesToUnshaped(graph: Graph, values: Map<string, InferredType>): void {
  const unshaped = new Set(listUnshaped(graph))
  for (const { op, inputs, outputs } of graph.nodes) {
    const [name = ''] = inputs
    const reshaped = values.get(outputs[0] ?? '')
    if (op === 'Reshape' && unshaped.has(name) && reshaped) values.set(name, reshaped)
  }
}

/** Lists the rank-4 float intermediates (feature maps) of a graph that has convolutions. */
export function listFeatureMaps({ nodes }: Graph, shapes: ReadonlyMap<string, InferredType>): ValueInfo[] {
  if (!nodes.some(({ op }) => op === 'Conv')) return []
  const names = nodes.flatMap(({ outputs }) => outputs)
  return names.flatMap((name) => {
    const { type, shape } = shapes.get(name) ?? { type: '', shape: [] }
    return type === 'float32' && shape.length === 4 ? [{ name, type, shape }] : []
  })
}

function toStaticShape(name: string, shape: ValueInfo['shape']): number[] {
  return shape.map((size) => {
    if (typeof size === 'number' && size >= 0) return size
    throw new Error(`unreachable: the shape [${shape.join(', ')}] of ${name} is not static`)
  })
}
