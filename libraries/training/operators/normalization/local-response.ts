/*
 * LRN, local response normalization (Krizhevsky et al. 2012): y = x / s^β with s = bias + α / size · Σ x² over
 * neighboring channels. The channel sum is a product with a constant band matrix of ones.
 */
import { getFloat, floatTensor, getInt, type Node } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { emitAsIs, type Emitter, input, type Operator } from '../common/operator.ts'

const localResponse: Operator = {
  emit: (node, emitter) => {
    const y = emitAsIs(node, emitter)
    const { builder } = emitter
    const x = input(node, 0)
    const size = getInt(node, 'size', 1)
    const alpha = getFloat(node, 'alpha', 0.0001)
    const beta = getFloat(node, 'beta', 0.75)
    return (dy) => [
      () => {
        // dy / s^β - 2 α β / size · x · Σ dy · y / s, summed over the channels whose neighborhood contains x
        const squared = builder.add('Mul', [x, x])
        const scaled = builder.add('Mul', [
          sumNeighbors(node, emitter, squared),
          builder.scalar(alpha / size),
        ])
        const s = builder.add('Add', [scaled, builder.scalar(getFloat(node, 'bias', 1))])
        const direct = builder.add('Div', [dy, builder.add('Pow', [s, builder.scalar(beta)])])
        const shares = builder.add('Div', [builder.add('Mul', [dy, y]), s])
        const back = sumNeighbors(node, emitter, shares)
        const factor = builder.scalar((2 * alpha * beta) / size)
        return builder.add('Sub', [direct, builder.add('Mul', [builder.add('Mul', [x, factor]), back])])
      },
    ]
  },
}

/** Sums over each channel's neighborhood. Sizes are odd, so the neighbor relation is symmetric. */
function sumNeighbors(node: Node, { builder, shape }: Emitter, value: string): string {
  const x = shape(input(node, 0))
  const [batch = 1, channels = 1, ...spatial] = x
  const reach = (getInt(node, 'size', 1) - 1) / 2
  const band = Array.from({ length: channels * channels }, (_, index) => {
    const distance = Math.abs((index % channels) - Math.floor(index / channels))
    return distance <= reach ? 1 : 0
  })
  const rows = builder.reshape(value, [batch, channels, elementCount(spatial)])
  const sums = builder.add('MatMul', [builder.constant(floatTensor(band, [channels, channels])), rows])
  return builder.reshape(sums, x)
}

export const responseNormalization: Record<string, Operator> = { LRN: localResponse }
