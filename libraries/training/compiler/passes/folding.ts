/* Constant folding with ONNX Runtime. Large results are not folded, so that the file does not grow. */
import * as ort from '../../onnx/onnx-runtime.ts'

import type { Graph, Node, TensorData, TensorValue } from '../../graph/graph.ts'
import { getSubgraphs, inferShapes, type Shapes } from '../../onnx/shape-inference.ts'
import { elementCount } from '../../manifest.ts'
import { COMPILED_OPSET, writeModel } from '../../onnx/write.ts'

import { removeDeadNodes } from '../../graph/dead-code.ts'

const MAX_ELEMENTS = 4096
const TYPES: ReadonlySet<string> = new Set(['float32', 'int32', 'int64', 'bool'])

export async function foldConstants(graph: Graph): Promise<Graph> {
  const candidates = constantNodes(graph)
  if (candidates.length === 0) return graph
  const given: Graph = { inputs: [], outputs: [], initializers: graph.initializers, nodes: candidates }
  const shapes = await inferShapes(exposeAllOutputs(given))
  const small = candidates.filter((node) => node.outputs.every((name) => isSmall(name, shapes)))
  const nodes = constantNodes({ ...graph, nodes: small })
  if (nodes.length === 0) return graph
  const values = await evaluateGraph(exposeAllOutputs({ ...given, nodes }))
  const removed = new Set(nodes)
  return removeDeadNodes({
    ...graph,
    initializers: new Map([...graph.initializers, ...values]),
    nodes: graph.nodes.filter((node) => !removed.has(node)),
  })
}

/** Returns the nodes that depend only on initializers and produce no graph output. */
function constantNodes({ initializers, outputs, nodes }: Graph): Node[] {
  const known = new Set([...initializers.keys(), ''])
  const outputNames = new Set(outputs.map(({ name }) => name))
  return nodes.filter((node) => {
    const isConstant =
      getSubgraphs(node).length === 0 &&
      node.inputs.every((name) => known.has(name)) &&
      !node.outputs.some((name) => outputNames.has(name))
    if (isConstant) for (const name of node.outputs) known.add(name)
    return isConstant
  })
}

/** Makes every node output a graph output, and drops unused initializers. */
function exposeAllOutputs(graph: Graph): Graph {
  const outputs = graph.nodes.flatMap((node) =>
    node.outputs.filter((name) => name !== '').map((name) => ({ name })),
  )
  return removeDeadNodes({ ...graph, outputs })
}

function isSmall(name: string, shapes: Shapes): boolean {
  const value = shapes.get(name)
  return (
    name === '' || (value !== undefined && TYPES.has(value.type) && elementCount(value.shape) <= MAX_ELEMENTS)
  )
}

async function evaluateGraph(graph: Graph): Promise<[string, TensorValue][]> {
  const session = await ort.InferenceSession.create(writeModel(graph, 'constants', COMPILED_OPSET), {
    intraOpNumThreads: 1,
    interOpNumThreads: 1,
    logSeverityLevel: 4,
    graphOptimizationLevel: 'disabled',
  })
  try {
    const outputs = await session.run({})
    return Object.entries(outputs).map(([name, { type, dims, data }]) => [
      name,
      { type: type as TensorValue['type'], shape: dims, data: data as TensorData },
    ])
  } finally {
    await session.release()
  }
}
