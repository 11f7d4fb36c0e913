/* Activations. As in PyTorch, the slope is 0 at Relu's kink and Clip's bounds. LeakyRelu's kink has slope α. */
import { getFloat, getInt, type Node } from '../../graph/graph.ts'
import { emitAsIs, type Emitter, input, type Operator, positiveAxis } from '../common/operator.ts'
import { unary } from './unary.ts'

const relu: Operator = {
  emit: (node, emitter) => {
    const { builder, hasLargeImages } = emitter
    const y = emitAsIs(node, emitter)
    const emitMask = (value: string): string =>
      builder.cast(builder.add('Greater', [value, builder.scalar(0)]), 'float32')
    // The next convolution keeps y anyway. ONNX Runtime computes a mask that is emitted before dy only after dy.
    const late = hasLargeImages ? emitMask(y) : undefined
    return (dy) => [() => builder.add('Mul', [dy, late ?? emitMask(input(node, 0))])]
  },
}

const leakyRelu = unary(({ dy, x, builder }, node) => {
  const positive = builder.add('Greater', [x, builder.scalar(0)])
  const slope = builder.scalar(getFloat(node, 'alpha', 0.01))
  return builder.add('Where', [positive, dy, builder.add('Mul', [dy, slope])])
})

/** dy · y · (1 - y) */
const sigmoid = unary(({ dy, y, builder }) => {
  const rest = builder.add('Sub', [builder.scalar(1), y])
  return builder.add('Mul', [dy, builder.add('Mul', [y, rest])])
})

/** dy · (1 - y²) */
const tanh = unary(({ dy, y, builder }) => {
  const square = builder.add('Mul', [y, y])
  return builder.add('Mul', [dy, builder.add('Sub', [builder.scalar(1), square])])
})

/** y · (dy - Σ dy · y) */
const softmax = unary(({ dy, y, builder }, node, emitter) => {
  const sum = builder.reduceSum(builder.add('Mul', [dy, y]), [softmaxAxis(node, emitter)], true)
  return builder.add('Mul', [y, builder.add('Sub', [dy, sum])])
})

/** dy - exp(y) · Σ dy */
const logSoftmax = unary(({ dy, y, builder }, node, emitter) => {
  const sum = builder.reduceSum(dy, [softmaxAxis(node, emitter)], true)
  return builder.add('Sub', [dy, builder.add('Mul', [builder.add('Exp', [y]), sum])])
})

function softmaxAxis(node: Node, { shape }: Emitter): number {
  return positiveAxis(getInt(node, 'axis', -1), shape(input(node, 0)).length)
}

const clip = unary(({ dy, x, builder }, node) => {
  const low = input(node, 1)
  const high = input(node, 2)
  const inside = [
    ...(low === '' ? [] : [builder.add('Greater', [x, low])]),
    ...(high === '' ? [] : [builder.add('Less', [x, high])]),
  ]
  if (inside.length === 0) return dy
  const isInside = inside.reduce((a, b) => builder.add('And', [a, b]))
  return builder.add('Mul', [dy, builder.cast(isInside, 'float32')])
})

const identity: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    return (dy) => [() => dy]
  },
}

export const activation: Record<string, Operator> = {
  Relu: relu,
  LeakyRelu: leakyRelu,
  Sigmoid: sigmoid,
  Tanh: tanh,
  Softmax: softmax,
  LogSoftmax: logSoftmax,
  Clip: clip,
  Identity: identity,
}
