/*
 * Training uses the statistics of the batch's non-padding rows, unless the running statistics are frozen. As in ONNX,
 * the running variance is the population variance. It differs from PyTorch's by a factor of n / (n - 1).
 */
import type { GraphBuilder } from '../../graph/builder.ts'
import { ModelError } from '../../errors.ts'
import { describeNode, float, getFloat, type Node } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { type Backward, type Emitter, emitReplacement, input, type Operator } from '../common/operator.ts'
import { axesExcept } from '../common/window.ts'
import { affinePerPlane, PlaneStatistics } from './plane-statistics.ts'

/** [x, scale, bias, mean, variance] */
type Inputs = readonly [string, string, string, string, string]

const batchNormalization: Operator = {
  emit: (node, emitter) => {
    const inputs: Inputs = [input(node, 0), input(node, 1), input(node, 2), input(node, 3), input(node, 4)]
    const learnsStatistics = [inputs[3], inputs[4]].map(emitter.isState)
    if (learnsStatistics[0] !== learnsStatistics[1]) {
      throw new ModelError(`${describeNode(node)}: freeze both its mean and its variance, or neither`)
    }
    if (emitter.mode === 'evaluation' || !learnsStatistics[0])
      return emitWithStatistics(node, inputs, emitter)
    const shape = emitter.shape(inputs[0])
    if (shape[0] !== emitter.batchSize) {
      throw new ModelError(
        `${describeNode(node)}: its input has shape [${shape.join(', ')}]; the first dimension must be the batch`,
      )
    }
    const emit = emitter.gather || emitter.hasLargeImages ? emitWithPlanes : emitWithBatch
    return emit(node, inputs, emitter)
  },
}

function emitNormalized(node: Node, emitter: Emitter, [x = '', ...others]: readonly string[]): void {
  const { builder, shape } = emitter
  const attributes = { epsilon: float(getFloat(node, 'epsilon', 1e-5)) }
  if (shape(x).length > 2) {
    emitReplacement(node, emitter, { op: 'BatchNormalization', inputs: [x, ...others], attributes })
    return
  }
  // Add a spatial axis. Without it, the WebGPU provider applies a channel's statistics to neighboring channels.
  const y = builder.add('BatchNormalization', [builder.reshape(x, [...shape(x), 1]), ...others], attributes)
  emitReplacement(node, emitter, { op: 'Reshape', inputs: [y, builder.int64(shape(x))] })
}

/** y = scale · (x - mean) / √(variance + ε) + bias with given statistics. */
function emitWithStatistics(node: Node, inputs: Inputs, emitter: Emitter): Backward {
  emitNormalized(node, emitter, inputs)
  const [x, scale, , mean, variance] = inputs
  const { builder, shape } = emitter
  const rank = shape(x).length
  const axes = axesExcept(1, rank)
  const channels = channelShape(shape(x))
  const inverse = (): string => inverseDeviation(builder, builder.reshape(variance, channels), node)
  return (dy) => [
    () => {
      const factor = builder.add('Mul', [builder.reshape(scale, channels), inverse()])
      return builder.add('Mul', [dy, factor])
    },
    () => {
      const centered = builder.add('Sub', [x, builder.reshape(mean, channels)])
      const normalized = builder.add('Mul', [centered, inverse()])
      return builder.reduceSum(builder.add('Mul', [dy, normalized]), axes, false)
    },
    () => builder.reduceSum(dy, axes, false),
  ]
}

function emitWithBatch(node: Node, inputs: Inputs, emitter: Emitter): Backward {
  const { builder } = emitter
  const [x, scale, bias] = inputs
  const shape = emitter.shape(x)
  const channels = channelShape(shape)
  const mask = builder.reshape(emitter.rowMask(), [emitter.batchSize, ...shape.slice(1).map(() => 1)])
  const spatial = elementCount(shape.slice(2))
  const count = builder.add('Mul', [builder.sumAll(emitter.rowMask()), builder.scalar(spatial)])
  // Reading the whole input is the main cost, so sum each plane first and mask the padding rows afterwards.
  const batchMean = (value: string): string => {
    const planes = shape.length > 2 ? builder.reduceSum(value, [...shape.keys()].slice(2), true) : value
    return builder.add('Div', [builder.reduceSum(builder.add('Mul', [planes, mask]), [0], true), count])
  }

  const mean = batchMean(x)
  const centered = builder.add('Sub', [x, mean])
  const variance = batchMean(builder.add('Mul', [centered, centered]))
  const flat = [mean, variance].map((value) => builder.reshape(value, [shape[1] ?? 1]))
  emitNormalized(node, emitter, [x, scale, bias, ...flat])
  updateRunningStatistics(node, emitter, flat)
  return (dy) => {
    const inverse = inverseDeviation(builder, variance, node)
    const axes = axesExcept(1, shape.length)
    const sum = builder.reduceSum(dy, axes, true)
    const along = builder.reduceSum(builder.add('Mul', [dy, centered]), axes, true)
    const weighted = builder.add('Mul', [along, inverse])
    return [
      () => {
        // scale / σ · (dy - mask · (Σ dy + x̂ · Σ dy · x̂) / n)
        const part = builder.add('Div', [mask, count])
        const slope = builder.add('Mul', [builder.add('Mul', [weighted, inverse]), part])
        const share = affinePerPlane(builder, centered, shape, [slope, builder.add('Mul', [sum, part])])
        const factor = builder.add('Mul', [builder.reshape(scale, channels), inverse])
        return builder.add('Mul', [builder.add('Sub', [dy, share]), factor])
      },
      () => builder.reshape(weighted, [shape[1] ?? 1]),
      () => builder.reshape(sum, [shape[1] ?? 1]),
    ]
  }
}

function emitWithPlanes(node: Node, inputs: Inputs, emitter: Emitter): Backward {
  const { builder } = emitter
  const [x, scale, bias] = inputs
  const shape = emitter.shape(x)
  const perChannel = (value: string): string => builder.reshape(value, [1, -1, 1])
  const planes = new PlaneStatistics(emitter, x)
  const inverse = inverseDeviation(builder, planes.variance, node)
  const factor = builder.add('Mul', [perChannel(scale), inverse])
  const y = planes.normalize(factor, perChannel(bias))
  emitReplacement(node, emitter, { op: 'Reshape', inputs: [y, builder.int64(shape)] })
  const flat = [planes.mean, planes.variance].map((value) => builder.reshape(value, [shape[1] ?? 1]))
  updateRunningStatistics(node, emitter, flat)
  return (dy) => {
    const [dx, ...others] = planes.backward(dy, { inverse, factor })
    return [dx && (() => builder.reshape(dx(), shape)), ...others]
  }
}

/** @param batch the batch's mean and variance */
function updateRunningStatistics(node: Node, emitter: Emitter, batch: readonly string[]): void {
  const momentum = getFloat(node, 'momentum', 0.9)
  for (const [index, running] of node.inputs.slice(3, 5).entries()) {
    emitter.updateState(running, movingAverage(emitter.builder, running, batch[index] ?? '', momentum))
  }
}

/** 1 / √(variance + ε) */
export function inverseDeviation(builder: GraphBuilder, variance: string, node: Node): string {
  const epsilon = builder.scalar(getFloat(node, 'epsilon', 1e-5))
  return builder.add('Reciprocal', [builder.add('Sqrt', [builder.add('Add', [variance, epsilon])])])
}

function movingAverage(builder: GraphBuilder, running: string, batch: string, momentum: number): string {
  const decayed = builder.add('Mul', [running, builder.scalar(momentum)])
  const moving = builder.add('Mul', [batch, builder.scalar(1 - momentum)])
  return builder.add('Add', [decayed, moving], {}, `${running}.next`)
}

/** Returns [1, channels, 1, …], which broadcasts along all other axes. */
function channelShape(shape: readonly number[]): number[] {
  return shape.map((size, axis) => (axis === 1 ? size : 1))
}

export const normalization: Record<string, Operator> = { BatchNormalization: batchNormalization }
