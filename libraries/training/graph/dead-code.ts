/* Dead code elimination: removes nodes that no output depends on. Inputs are kept as part of the graph's interface. */
import { type Graph, type Node, getValuesRead } from './graph.ts'

export function removeDeadNodes(graph: Graph): Graph {
  const needed = new Set(graph.outputs.map(({ name }) => name))
  const live: Node[] = []
  for (const node of graph.nodes.toReversed()) {
    if (!node.outputs.some((name) => needed.has(name))) continue
    live.push(node)
    for (const name of getValuesRead(node)) needed.add(name)
  }
  const initializers = new Map([...graph.initializers].filter(([name]) => needed.has(name)))
  return { ...graph, initializers, nodes: live.reverse() }
}
