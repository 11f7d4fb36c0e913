/*
 * Conv and ConvTranspose in 1 to 3 dimensions. Each is the other's backward pass, so both use one Convolution type. In
 * that type, x is the larger tensor. Windows slide over x, and each yields one position of y.
 */
import { getInt, getInts, type Node } from '../../graph/graph.ts'
import { emitFullAxis } from './full-axis.ts'
import { emitDataGradient, emitForwardConv } from './data-gradient.ts'
import { emitSpatialFirst } from './large-kernels.ts'
import { emitWeightGradient } from './weight-gradient.ts'
import { emitAsIs, type Emitter, input, type Operator, output } from '../common/operator.ts'
import {
  axesExcept,
  type Convolution,
  validateSpatialRank,
  getTransposedWindow,
  getWindow,
} from '../common/window.ts'

const conv: Operator = {
  validate: validateKernel,
  emit: (node, emitter) => {
    const { shape } = emitter
    const x = shape(input(node, 0))
    const w = shape(input(node, 1))
    const y = shape(output(node))
    const window = getWindow(node, w.slice(2), { x, y })
    const convolution = { emitter, window, group: getGroup(node), x, w, y }
    const faster = emitFullAxis(node, convolution) ?? emitSpatialFirst(node, convolution)
    if (faster) return faster
    emitAsIs(node, emitter)
    return (dy) => [
      () => emitDataGradient(convolution, { w: input(node, 1), dy }),
      () => emitWeightGradient(convolution, { x: input(node, 0), dy }),
      biasGradient(node, emitter, dy),
    ]
  },
}

const convTranspose: Operator = {
  validate: validateKernel,
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    const { shape } = emitter
    const y = shape(input(node, 0))
    const w = shape(input(node, 1))
    const x = shape(output(node))
    const window = getTransposedWindow(node, w.slice(2), { x, y })
    const convolution: Convolution = { emitter, window, group: getGroup(node), x, w, y }
    return (dx) => [
      () => emitForwardConv(convolution, { w: input(node, 1), x: dx }),
      () => emitWeightGradient(convolution, { x: dx, dy: input(node, 0) }),
      biasGradient(node, emitter, dx),
    ]
  },
}

function validateKernel(node: Node): string | undefined {
  const kernel = getInts(node, 'kernel_shape')
  return kernel && validateSpatialRank(kernel.length)
}

function getGroup(node: Node): number {
  return getInt(node, 'group', 1)
}

function biasGradient(node: Node, { builder, shape }: Emitter, dy: string): (() => string) | undefined {
  if (input(node, 2) === '') return undefined
  return () => builder.reduceSum(dy, axesExcept(1, shape(output(node)).length), false)
}

export const convolution: Record<string, Operator> = { Conv: conv, ConvTranspose: convTranspose }
