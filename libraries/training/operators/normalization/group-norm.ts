/*
 * InstanceNormalization and GroupNormalization. Statistics are per sample, so padding rows have no effect. The forward
 * pass is decomposed because the backward pass needs its intermediate values.
 */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { int, getInt, type Node } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { inverseDeviation } from './batch-norm.ts'
import { type Backward, type Emitter, emitReplacement, input, type Operator } from '../common/operator.ts'
import { axesExcept } from '../common/window.ts'

const instanceNormalization: Operator = {
  emit: (node, emitter) => emitGroups(node, emitter, emitter.shape(input(node, 0))[1] ?? 1),
}

const groupNormalization: Operator = {
  emit: (node, emitter) => emitGroups(node, emitter, getInt(node, 'num_groups', 1)),
}

function emitGroups(node: Node, emitter: Emitter, groups: number): Backward {
  const { builder, shape } = emitter
  const x = input(node, 0)
  const scale = input(node, 1)
  const bias = input(node, 2)
  const [batch = 1, channels = 1, ...spatial] = shape(x)
  const grouped = [batch * groups, elementCount([channels, ...spatial]) / groups]
  const affine = createAffine(builder, { value: shape(scale), channels, rank: shape(x).length })

  const rows = builder.reshape(x, grouped)
  const centered = builder.add('Sub', [rows, mean(builder, rows)])
  const variance = mean(builder, builder.add('Mul', [centered, centered]))
  const inverse = inverseDeviation(builder, variance, node)
  const normalized = builder.reshape(builder.add('Mul', [centered, inverse]), shape(x))
  const scaled = builder.add('Mul', [normalized, affine.spread(scale)])
  emitReplacement(node, emitter, { op: 'Add', inputs: [scaled, affine.spread(bias)] })
  return (dy) => [
    () => {
      // (d - mean(d) - x̂ · mean(d · x̂)) / σ, where d is the gradient of x̂
      const d = builder.reshape(builder.add('Mul', [dy, affine.spread(scale)]), grouped)
      const flat = builder.reshape(normalized, grouped)
      const along = builder.add('Mul', [flat, mean(builder, builder.add('Mul', [d, flat]))])
      const rest = builder.add('Sub', [builder.add('Sub', [d, mean(builder, d)]), along])
      return builder.reshape(builder.add('Mul', [rest, inverse]), shape(x))
    },
    () => affine.gather(builder.add('Mul', [dy, normalized])),
    () => affine.gather(dy),
  ]
}

function mean(builder: GraphBuilder, rows: string): string {
  return builder.add('ReduceMean', [rows, builder.int64([1])], { keepdims: int(1) })
}

interface Affine {
  /** Reshapes a scale or bias to one value per channel, ready for broadcasting. */
  spread: (value: string) => string
  /** Sums a gradient over all axes that the scale or bias was broadcast to. */
  gather: (value: string) => string
}

/** Scale and bias have one value per channel, or one per group for GroupNormalization before opset 21. */
function createAffine(
  builder: GraphBuilder,
  { value, channels, rank }: { value: Shape; channels: number; rank: number },
): Affine {
  const [count = 1] = value
  const each = channels / count
  const broadcast = [channels, ...Array<number>(rank - 2).fill(1)]
  return {
    spread: (name) => {
      if (each === 1) return builder.reshape(name, broadcast)
      const repeated = builder.add('Expand', [
        builder.reshape(name, [count, 1]),
        builder.int64([count, each]),
      ])
      return builder.reshape(repeated, broadcast)
    },
    gather: (name) => {
      const sums = builder.reduceSum(name, axesExcept(1, rank), false)
      return each === 1 ? sums : builder.reduceSum(builder.reshape(sums, [count, each]), [1], false)
    },
  }
}

export const groupNormalizations: Record<string, Operator> = {
  InstanceNormalization: instanceNormalization,
  GroupNormalization: groupNormalization,
}
