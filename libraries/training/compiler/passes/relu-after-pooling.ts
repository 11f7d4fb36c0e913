/*
 * MaxPool(Relu(x)) equals Relu(MaxPool(x)), and the latter applies Relu to fewer elements. The gradients are equal too:
 * both are zero where the maximum is not positive.
 */
import type { Shape } from '../../graph/builder.ts'
import { getInt, type Node } from '../../graph/graph.ts'

/** Swaps Relu and MaxPool in the forward pass. Returns the nodes, the updated shapes and the number of swaps. */
export function moveReluAfterPooling(
  nodes: readonly Node[],
  shapes: ReadonlyMap<string, Shape>,
  output: string,
): { nodes: Node[]; shapes: Map<string, Shape>; count: number } {
  const result = [...nodes]
  const sizes = new Map(shapes)
  let count = 0
  for (const [at, pool] of nodes.entries()) {
    const from = result.findIndex(({ outputs }) => outputs[0] === pool.inputs[0])
    const relu = result[from]
    if (!relu || !canSwap(pool, relu, { nodes, output })) continue
    const [between = ''] = relu.outputs
    const [pooled = ''] = pool.outputs
    result[from] = { ...pool, inputs: relu.inputs, outputs: [between] }
    result[at] = { ...relu, inputs: [between], outputs: [pooled] }
    sizes.set(between, shapes.get(pooled) ?? [])
    count += 1
  }
  return { nodes: result, shapes: sizes, count }
}

function canSwap(
  pool: Node,
  relu: Node,
  { nodes, output }: { nodes: readonly Node[]; output: string },
): boolean {
  const [between = ''] = relu.outputs
  const uses = nodes.flatMap(({ inputs }) => inputs).filter((name) => name === between)
  return (
    pool.op === 'MaxPool' &&
    !pool.forwardOnly &&
    relu.op === 'Relu' &&
    uses.length === 1 &&
    between !== output &&
    pool.outputs.length === 1 &&
    getInt(pool, 'storage_order', 0) === 0
  )
}
