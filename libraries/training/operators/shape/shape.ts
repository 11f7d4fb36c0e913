/* Operators that rearrange elements. Sizes are static, so Flatten, Squeeze and Unsqueeze become a Reshape. */
import { getInt, ints, getInts } from '../../graph/graph.ts'
import { emitAsIs, emitReplacement, input, type Operator, output, positiveAxis } from '../common/operator.ts'

const reshape: Operator = {
  emit: (node, emitter) => {
    const { builder, shape } = emitter
    const x = input(node, 0)
    const target = shape(output(node))
    emitReplacement(node, emitter, { op: 'Reshape', inputs: [x, builder.int64(target)] })
    return (dy) => [() => builder.reshape(dy, shape(x))]
  },
}

const transpose: Operator = {
  emit: (node, emitter) => {
    const { builder, shape } = emitter
    const rank = shape(input(node, 0)).length
    const perm = getInts(node, 'perm') ?? Array.from({ length: rank }, (_, axis) => rank - 1 - axis)
    // The optimization passes do not know tensor ranks, so make the default permutation explicit.
    emitAsIs({ ...node, attributes: { perm: ints(perm) } }, emitter)
    const inverse = perm.map((_, axis) => perm.indexOf(axis))
    return (dy) => [() => builder.add('Transpose', [dy], { perm: ints(inverse) })]
  },
}

const concat: Operator = {
  emit: (node, emitter) => {
    const { builder, shape } = emitter
    emitAsIs(node, emitter)
    const axis = positiveAxis(getInt(node, 'axis', 0), shape(output(node)).length)
    const sizes = node.inputs.map((name) => shape(name)[axis] ?? 0)
    const starts = sizes.map((_, index) => sizes.slice(0, index).reduce((sum, size) => sum + size, 0))
    return (dy) =>
      sizes.map((size, index) => () => {
        const start = starts[index] ?? 0
        const bounds = [[start], [start + size], [axis]].map((values) => builder.int64(values))
        return builder.add('Slice', [dy, ...bounds])
      })
  },
}

export const shape: Record<string, Operator> = {
  Reshape: reshape,
  Flatten: reshape,
  Squeeze: reshape,
  Unsqueeze: reshape,
  Transpose: transpose,
  Concat: concat,
}
