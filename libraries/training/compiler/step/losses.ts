/*
 * Builds the loss graphs. A sample's loss is the mean over its labels that count, and a batch's loss is the weighted mean
 * over its samples. Classification losses take logits for precision; head.ts has stripped any final activation.
 */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { getLossActivation, type Loss } from '../../configuration.ts'
import { ModelError } from '../../errors.ts'
import { floatTensor, int } from '../../graph/graph.ts'
import { type Label, elementCount, type Metric } from '../../manifest.ts'
import { emitScaled } from '../labels/label-values.ts'
import type { Supervision } from '../labels/supervision.ts'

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
  /** A bool tensor with the labels' shape: true where a label does not count. */
  ignored?: string | undefined
  /** Set if `y` is in raw units and `z` in scaled units. */
  scale?: Supervision['scale']
}

export function describeLabel(loss: Loss, output: Shape, classAxis: number): Omit<Label, 'name'> {
  if (loss.type !== 'SoftmaxCrossEntropy') return { shape: [...output], type: 'float32' }
  const classes = output[classAxis] ?? 0
  if (output.length < 2 || classes < 2) {
    throw new ModelError(
      `loss SoftmaxCrossEntropy needs an output of shape [batch, classes] or [batch, classes, positions…] with 2 ` +
        `or more classes; the model's is [${['batch', ...output.slice(1)].join(', ')}]. For one score per sample, ` +
        'set training.loss.type to BinaryCrossEntropy',
    )
  }
  return { shape: output.toSpliced(classAxis, 1), type: 'int32', classes }
}

export function listMetrics(loss: Loss): Metric[] {
  if (loss.type === 'Model') return ['loss']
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
    case 'Model':
      return ownLoss(head)
  }
}

/** The model's output is the loss. */
function ownLoss(head: Head): LossGraph {
  const { builder, z, shape } = head
  return {
    perSample: sampleMean(head, z),
    gradient: (coefficient) =>
      builder.add('Expand', [elementWeights(head, coefficient), builder.int64(shape)]),
    metrics: () => ({}),
  }
}

/** If the output also has position axes, a sample's loss is the mean over all positions. */
function softmaxCrossEntropy({ builder, z, shape, y, classAxis, ignored }: Head): LossGraph {
  const classes = builder.constant({ type: 'int32', shape: [], data: Int32Array.of(shape[classAxis] ?? 0) })
  // A negated one-hot target, which saves a negation later.
  const offOn = builder.constant(floatTensor([0, -1], [2]))
  const target = builder.add('OneHot', [y, classes, offOn], { axis: int(classAxis) })
  const logProbability = builder.add('LogSoftmax', [z], { axis: int(classAxis) })
  const picked = builder.reduceSum(builder.add('Mul', [logProbability, target]), [classAxis], false)
  const positions: Positions = { builder, shape: shape.toSpliced(classAxis, 1), ignored }
  return {
    perSample: sampleMean(positions, picked),
    gradient: (coefficient) => {
      const difference = builder.add('Add', [builder.add('Exp', [logProbability]), target])
      const mask = ignored && builder.reshape(ignored, shape.with(classAxis, 1))
      const weights = elementWeights(positions, coefficient, shape.length)
      return builder.add('Mul', [zeroWhere(builder, mask, difference), weights])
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
  const { builder, z, y, scale } = head
  const difference = builder.add('Sub', [z, emitScaled(builder, y, scale)])
  const penalty = emitPenalty(builder, difference)
  return {
    perSample: sampleMean(head, penalty.value),
    gradient: (coefficient) => scaleRows(head, penalty.slope(), coefficient),
    metrics: () => {
      const error = scale ? builder.add('Mul', [difference, builder.scalar(scale.width)]) : difference
      return {
        absoluteError: sampleMean(head, builder.add('Abs', [error])),
        squaredError: sampleMean(head, builder.add('Mul', [error, error])),
      }
    },
  }
}

type Positions = Pick<Head, 'builder' | 'shape' | 'ignored'>

function sampleMean(positions: Positions, value: string): string {
  const { builder, shape, ignored } = positions
  const axes = listSampleAxes(shape)
  const counted = zeroWhere(builder, ignored, value)
  if (axes.length === 0) return counted
  if (ignored === undefined)
    return builder.add('ReduceMean', [value, builder.int64(axes)], { keepdims: int(0) })
  return builder.add('Div', [builder.reduceSum(counted, axes, false), countPositions(positions, ignored)])
}

function scaleRows(head: Head, value: string, coefficient: string): string {
  const { builder, ignored } = head
  return builder.add('Mul', [zeroWhere(builder, ignored, value), elementWeights(head, coefficient)])
}

/** Returns the weight of one counted element in the batch loss, with shape [batch, 1, …] of the given rank. */
function elementWeights(positions: Positions, coefficient: string, rank = positions.shape.length): string {
  const { builder, shape, ignored } = positions
  const outputs = elementCount(shape.slice(1))
  const divide = (): string =>
    ignored === undefined
      ? builder.add('Mul', [coefficient, builder.scalar(1 / outputs)])
      : builder.add('Div', [coefficient, countPositions(positions, ignored)])
  return builder.reshape(outputs === 1 ? coefficient : divide(), [
    shape[0] ?? 1,
    ...Array<number>(rank - 1).fill(1),
  ])
}

/** Returns each sample's number of labels that count, but at least 1, as a divisor. */
function countPositions({ builder, shape }: Positions, ignored: string): string {
  const counts = builder.cast(builder.add('Not', [ignored]), 'float32')
  return builder.add('Max', [builder.reduceSum(counts, listSampleAxes(shape), false), builder.scalar(1)])
}

/** Selects instead of multiplying, because values at ignored labels may be NaN. */
function zeroWhere(builder: GraphBuilder, ignored: string | undefined, value: string): string {
  return ignored === undefined ? value : builder.add('Where', [ignored, builder.scalar(0), value])
}

const listSampleAxes = (shape: Shape): number[] => shape.map((_, axis) => axis).slice(1)
