/* Piecewise activations. Gradients at kinks follow PyTorch. */
import type { GraphBuilder } from '../../graph/builder.ts'
import { float, getFloat } from '../../graph/graph.ts'
import { unbroadcast } from '../common/broadcast.ts'
import { emitAsIs, emitReplacement, input, type Operator } from '../common/operator.ts'
import { unary } from './unary.ts'

function isPositive(builder: GraphBuilder, x: string): string {
  return builder.add('Greater', [x, builder.scalar(0)])
}

function scaled(builder: GraphBuilder, value: string, factor: number): string {
  return factor === 1 ? value : builder.add('Mul', [value, builder.scalar(factor)])
}

/** Below 0 the slope of α·(eˣ - 1) is y + α. */
const elu = unary(({ dy, x, y, builder }, node) => {
  const slope = builder.add('Add', [y, builder.scalar(getFloat(node, 'alpha', 1))])
  return builder.add('Where', [isPositive(builder, x), dy, builder.add('Mul', [dy, slope])])
})

const SELU = { alpha: 1.6732632, gamma: 1.050701 }

/** Selu is Elu multiplied by γ. */
const selu = unary(({ dy, x, y, builder }, node) => {
  const gamma = getFloat(node, 'gamma', SELU.gamma)
  const offset = gamma * getFloat(node, 'alpha', SELU.alpha)
  const slope = builder.add('Add', [y, builder.scalar(offset)])
  const above = scaled(builder, dy, gamma)
  return builder.add('Where', [isPositive(builder, x), above, builder.add('Mul', [dy, slope])])
})

/** Below 0 the slope of α·(e^(x/α) - 1) is y / α + 1. */
const celu = unary(({ dy, x, y, builder }, node) => {
  const share = scaled(builder, y, 1 / getFloat(node, 'alpha', 1))
  const slope = builder.add('Add', [share, builder.scalar(1)])
  return builder.add('Where', [isPositive(builder, x), dy, builder.add('Mul', [dy, slope])])
})

const thresholdedRelu = unary(({ dy, x, builder }, node) => {
  const isAbove = builder.add('Greater', [x, builder.scalar(getFloat(node, 'alpha', 1))])
  return builder.add('Mul', [dy, builder.cast(isAbove, 'float32')])
})

/** α·x + β between 0 and 1. */
const hardSigmoid = unary(({ dy, y, builder }, node) => {
  const above = builder.add('Greater', [y, builder.scalar(0)])
  const below = builder.add('Less', [y, builder.scalar(1)])
  const inside = builder.cast(builder.add('And', [above, below]), 'float32')
  return builder.add('Mul', [scaled(builder, dy, getFloat(node, 'alpha', 0.2)), inside])
})

/** x · h, with h = clip(x/6 + 1/2, 0, 1). The slope is 0 for x ≤ -3, 1 for x ≥ 3, and 2h - 1/2 in between. */
const hardSwish: Operator = {
  emit: (node, emitter) => {
    const { builder } = emitter
    const x = input(node, 0)
    const h = builder.add('HardSigmoid', [x], { alpha: float(1 / 6), beta: float(0.5) })
    emitReplacement(node, emitter, { op: 'Mul', inputs: [x, h] })
    return (dy) => [
      () => {
        const within = builder.add('Less', [builder.add('Abs', [x]), builder.scalar(3)])
        const above = builder.add('Sub', [h, builder.scalar(0.5)])
        const curved = builder.add('Mul', [above, builder.cast(within, 'float32')])
        return builder.add('Mul', [dy, builder.add('Add', [h, curved])])
      },
    ]
  },
}

/** The slope for negative values is the second input, broadcast to the first. */
const pRelu: Operator = {
  emit: (node, emitter) => {
    const y = emitAsIs(node, emitter)
    const { builder, shape } = emitter
    const x = input(node, 0)
    const slope = input(node, 1)
    return (dy) => [
      () => builder.add('Where', [isPositive(builder, x), dy, builder.add('Mul', [dy, slope])]),
      () => {
        const below = builder.add('Min', [x, builder.scalar(0)])
        return unbroadcast(builder, builder.add('Mul', [dy, below]), shape(y), shape(slope))
      },
    ]
  },
}

export const rectifier: Record<string, Operator> = {
  Elu: elu,
  Selu: selu,
  Celu: celu,
  ThresholdedRelu: thresholdedRelu,
  HardSigmoid: hardSigmoid,
  HardSwish: hardSwish,
  PRelu: pRelu,
}
