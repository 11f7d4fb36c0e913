/* Lists the values that a GraphProto defines and uses, including uses inside subgraphs. */
import type { GraphProto, NodeProto } from 'onnx-buf'

export function listDefinedValues({ input, initializer, node }: GraphProto): string[] {
  return [...[...input, ...initializer].map(({ name }) => name), ...node.flatMap(({ output }) => output)]
}

/** Returns all node inputs and graph outputs. */
export function getUsedValues({ node, output }: GraphProto): Set<string> {
  return new Set([...node.flatMap(listNodeReads), ...output.map(({ name }) => name)])
}

/** Returns a node's inputs plus the outer values that its subgraphs capture. */
export function listNodeReads({ input, attribute }: NodeProto): string[] {
  const bodies = attribute.flatMap(({ g }) => g ?? [])
  return [
    ...input,
    ...bodies.flatMap((body) => [...getUsedValues(body).difference(new Set(listDefinedValues(body)))]),
  ]
}

/** Old files also list initializers as graph inputs. Those inputs are removed too, or they would be required. */
export function dropUnusedInitializers(
  graph: GraphProto,
  among: Iterable<string> = graph.initializer.map(({ name }) => name),
): void {
  const unused = new Set(among).difference(getUsedValues(graph))
  graph.initializer = graph.initializer.filter(({ name }) => !unused.has(name))
  graph.input = graph.input.filter(({ name }) => !unused.has(name))
}
