/*
 * Builds the loss graphs. A sample's loss is the mean over its outputs, and a batch's loss is the weighted mean over
 * its samples. Classification losses take logits for precision; head.ts has stripped any final activation.
 */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { getLossActivation, type Loss } from '../../configuration.ts'
import { ModelError } from '../../errors.ts'
import { floatTensor, int } from '../../graph/graph.ts'
import { type Label, elementCount, type Metric } from '../../manifest.ts'

export type SampleMetric = 'correct' | 'absoluteError' | 'squaredError'

export interface LossGraph {
  /** [batch] */
  perSample: string
  /** The gradient of Σ coefficient · perSample with respect to the model's output. */
  gradient: (coefficient: string) => string
  /** Per-sample metrics for evaluation, each of shape [batch]. */
  metrics: () => Partial<Record<SampleMetric, string>>
}

export interface Head {
  builder: GraphBuilder
  /** The model's output: logits or predictions, [batch, …]. */
  z: string
  shape: Shape
  /** Labels, with the shape and type from `describeLabel`. */
  y: string
  /** The class axis, for classification losses. */
  classAxis: number
}

export function describeLabel(loss: Loss, output: Shape, classAxis: number): Omit<Label, 'name'> {
  if (loss.type !== 'SoftmaxCrossEntropy') return { shape: [...output], type: 'float32' }
  const classes = output[classAxis] ?? 0
  if (output.length < 2 || classes < 2) {
    throw new ModelError(
      `loss SoftmaxCrossEntropy needs an output of shape [batch, classes] or [batch, classes, positions…] with 2 ` +
        `or more classes; the model's is [${['batch', ...output.slice(1)].join(', ')}]`,
    )
  }
  return { shape: output.toSpliced(classAxis, 1), type: 'int32', classes }
}

export function listMetrics(loss: Loss): Metric[] {
  return getLossActivation(loss) ? ['loss', 'accuracy'] : ['loss', 'meanAbsoluteError', 'meanSquaredError']
}

export function emitLoss(loss: Loss, head: Head): LossGraph {
  switch (loss.type) {
    case 'SoftmaxCrossEntropy':
      return softmaxCrossEntropy(head)
    case 'BinaryCrossEntropy':
      return binaryCrossEntropy(head)
    case 'MeanSquaredError':
      return regression(head, meanSquaredError)
    case 'Huber':
      return regression(head, huber(loss.delta))
  }
}

/** If the output also has position axes, a sample's loss is the mean over all positions. */
function softmaxCrossEntropy({ builder, z, shape, y, classAxis }: Head): LossGraph {
  const classes = builder.constant({ type: 'int32', shape: [], data: Int32Array.of(shape[classAxis] ?? 0) })
  // A negated one-hot target, which saves a negation later.
  const offOn = builder.constant(floatTensor([0, -1], [2]))
  const target = builder.add('OneHot', [y, classes, offOn], { axis: int(classAxis) })
  const logProbability = builder.add('LogSoftmax', [z], { axis: int(classAxis) })
  const picked = builder.reduceSum(builder.add('Mul', [logProbability, target]), [classAxis], false)
  const positions: Positions = { builder, shape: shape.toSpliced(classAxis, 1) }
  return {
    perSample: sampleMean(positions, picked),
    gradient: (coefficient) => {
      const difference = builder.add('Add', [builder.add('Exp', [logProbability]), target])
      const share = elementWeight(positions, coefficient)
      return builder.add('Mul', [
        difference,
        builder.reshape(share, [shape[0] ?? 1, ...shape.slice(1).map(() => 1)]),
      ])
    },
    metrics: () => {
      const predicted = builder.add('ArgMax', [z], { axis: int(classAxis), keepdims: int(0) })
      const label = builder.cast(y, 'int64')
      const correct = builder.cast(builder.add('Equal', [predicted, label]), 'float32')
      return { correct: sampleMean(positions, correct) }
    },
  }
}

/** Computes max(z, 0) - z·y + log(1 + exp(-|z|)), which cannot overflow. */
function binaryCrossEntropy(head: Head): LossGraph {
  const { builder, z, y } = head
  const linear = builder.add('Sub', [builder.add('Relu', [z]), builder.add('Mul', [z, y])])
  const rest = builder.add('Softplus', [builder.add('Neg', [builder.add('Abs', [z])])])
  return {
    perSample: sampleMean(head, builder.add('Add', [linear, rest])),
    gradient: (coefficient) =>
      scaleRows(head, builder.add('Sub', [builder.add('Sigmoid', [z]), y]), coefficient),
    metrics: () => {
      const predicted = builder.add('Greater', [z, builder.scalar(0)])
      const actual = builder.add('Greater', [y, builder.scalar(0.5)])
      const correct = builder.cast(builder.add('Equal', [predicted, actual]), 'float32')
      return { correct: sampleMean(head, correct) }
    },
  }
}

interface Penalty {
  value: string
  slope: () => string
}

type PenaltyFn = (builder: GraphBuilder, difference: string) => Penalty

function meanSquaredError(builder: GraphBuilder, difference: string): Penalty {
  return {
    value: builder.add('Mul', [difference, difference]),
    slope: () => builder.add('Mul', [difference, builder.scalar(2)]),
  }
}

/** With c = clip(d, ±δ), the loss is c · (d - c/2) and its slope is c. */
function huber(delta: number): PenaltyFn {
  return (builder, difference) => {
    const clipped = builder.add('Clip', [difference, builder.scalar(-delta), builder.scalar(delta)])
    const half = builder.add('Mul', [clipped, builder.scalar(0.5)])
    return {
      value: builder.add('Mul', [clipped, builder.add('Sub', [difference, half])]),
      slope: () => clipped,
    }
  }
}

function regression(head: Head, emitPenalty: PenaltyFn): LossGraph {
  const { builder, z, y } = head
  const difference = builder.add('Sub', [z, y])
  const penalty = emitPenalty(builder, difference)
  return {
    perSample: sampleMean(head, penalty.value),
    gradient: (coefficient) => scaleRows(head, penalty.slope(), coefficient),
    metrics: () => ({
      absoluteError: sampleMean(head, builder.add('Abs', [difference])),
      squaredError: sampleMean(head, builder.add('Mul', [difference, difference])),
    }),
  }
}

type Positions = Pick<Head, 'builder' | 'shape'>

function sampleMean({ builder, shape }: Positions, value: string): string {
  const axes = shape.map((_, axis) => axis).slice(1)
  if (axes.length === 0) return value
  return builder.add('ReduceMean', [value, builder.int64(axes)], { keepdims: int(0) })
}

function scaleRows(head: Head, value: string, coefficient: string): string {
  const { builder, shape } = head
  const share = elementWeight(head, coefficient)
  return builder.add('Mul', [value, builder.reshape(share, [shape[0] ?? 1, ...shape.slice(1).map(() => 1)])])
}

/** Returns the weight of one output element in the batch loss, with shape [batch]. */
function elementWeight({ builder, shape }: Positions, coefficient: string): string {
  const outputs = elementCount(shape.slice(1))
  return outputs === 1 ? coefficient : builder.add('Mul', [coefficient, builder.scalar(1 / outputs)])
}
