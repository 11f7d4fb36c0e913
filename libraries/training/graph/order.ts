/* Sorts nodes topologically, or in an order that lowers ONNX Runtime's peak memory. Results do not change. */
import { type Graph, type Node, getValuesRead } from './graph.ts'

/** Sorts topologically while staying as close as possible to the given order. */
export function sortTopologically(nodes: readonly Node[]): Node[] {
  const producers = new Map(nodes.flatMap((node) => node.outputs.map((name) => [name, node] as const)))
  producers.delete('')
  const done = new Set<Node>()
  const missing = (node: Node): Node | undefined =>
    [...getValuesRead(node)]
      .map((name) => producers.get(name))
      .find((producer) => producer && !done.has(producer))
  const stack: Node[] = []
  for (const first of nodes) {
    if (!done.has(first)) stack.push(first)
    for (let node = stack.at(-1); node; node = stack.at(-1)) {
      const next = missing(node)
      if (stack.length > nodes.length) throw new Error(`unreachable: ${node.name} depends on itself`)
      if (next) stack.push(next)
      else done.add(stack.pop() ?? node)
    }
  }
  return [...done]
}

/**
 * Moves nodes that have no consumers to the end, in output order. ONNX Runtime starts with the last node. It thus
 * computes the gradients of late layers and frees their inputs before it starts on early layers.
 */
export function orderResults(graph: Graph): Graph {
  const read = new Set(graph.nodes.flatMap((node) => [...getValuesRead(node)]))
  const outputs = graph.outputs.map(({ name }) => name)
  const rank = ({ outputs: [name = ''] }: Node): number => outputs.indexOf(name)
  const isResult = (node: Node): boolean => node.outputs.every((name) => !read.has(name))
  const results = graph.nodes.filter(isResult).toSorted((a, b) => rank(a) - rank(b))
  return { ...graph, nodes: [...graph.nodes.filter((node) => !isResult(node)), ...results] }
}
