/* Counts the arithmetic of matrix products and convolutions. Other operators count as 0. */
import { elementCount } from '../manifest.ts'
import type { Shape } from './builder.ts'
import { getInt, type Node } from './graph.ts'

export function countMultiplyAdds(node: Node, shapes: ReadonlyMap<string, Shape>): number {
  const outputShape = shapes.get(node.outputs[0] ?? '')
  const outputCount = outputShape ? elementCount(outputShape) : 0
  const [first = [], second = []] = node.inputs.map((name) => shapes.get(name))
  if (node.op === 'ConvTranspose') return elementCount(first) * elementCount(second.slice(1))
  return outputCount * countTerms(node, first, second)
}

/** The number of products in each output element. */
function countTerms(node: Node, first: Shape, second: Shape): number {
  switch (node.op) {
    case 'Gemm':
      return first[getInt(node, 'transA', 0) === 1 ? 0 : 1] ?? 1
    case 'MatMul':
      return first.at(-1) ?? 1
    case 'Conv':
      return elementCount(second.slice(1))
    default:
      return 0
  }
}
