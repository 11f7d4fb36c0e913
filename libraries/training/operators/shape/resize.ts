/*
 * Nearest-neighbor and linear Resize. Resizing one axis equals multiplying by a constant matrix that has ONNX Runtime's
 * interpolation weights. The gradient multiplies by the transposed matrix.
 */
import type { Shape } from '../../graph/builder.ts'
import { ModelError } from '../../errors.ts'
import { describeNode, floatTensor, int, getInt, getInts, type Node, getString } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import {
  emitReplacement,
  type Emitter,
  input,
  type Operator,
  output,
  positiveAxis,
} from '../common/operator.ts'
import { at } from '../common/window.ts'

const MODES = ['nearest', 'linear']

const resize: Operator = {
  validate: (node) => {
    const mode = getString(node, 'mode', 'nearest')
    if (!MODES.includes(mode)) return `its mode is ${mode}; supported are ${MODES.join(' and ')}`
    const coordinates = getCoordinateMode(node)
    if (!COORDINATES.has(coordinates)) {
      const known = [...COORDINATES.keys()].join(', ')
      return `its coordinate_transformation_mode is ${coordinates}; supported are ${known}`
    }
    if (getInt(node, 'antialias', 0) !== 0) return 'its antialias is 1; only 0 is supported'
    const policy = getString(node, 'keep_aspect_ratio_policy', 'stretch')
    return policy === 'stretch'
      ? undefined
      : `its keep_aspect_ratio_policy is ${policy}; only stretch is supported`
  },
  emit: (node, emitter) => {
    const { builder, shape } = emitter
    const x = shape(input(node, 0))
    const y = shape(output(node))
    const bySize = input(node, 3) !== ''
    const [name, position] = bySize ? [input(node, 3), 3] : [input(node, 2), 2]
    const target = emitter.constant(name)
    if (!target) {
      const what = position === 3 ? 'sizes are' : 'scales are'
      throw new ModelError(`${describeNode(node)}: its ${what} computed from data; expected a constant`)
    }
    // No supported mode uses the roi input.
    const inputs = [input(node, 0), '', ...(bySize ? ['', name] : [name])]
    emitReplacement(node, emitter, { op: 'Resize', inputs, attributes: node.attributes })
    const scales = x.map((size, axis) => at(y, axis) / size)
    if (!bySize) {
      const axes =
        getInts(node, 'axes')?.map((axis) => positiveAxis(axis, x.length)) ?? x.map((_, axis) => axis)
      for (const [index, axis] of axes.entries()) scales[axis] = Number(target.data[index])
    }
    // If no size changes, ONNX Runtime copies the input and ignores the scales.
    const isCopied = x.every((size, axis) => size === at(y, axis))
    const resized = x.map((_, axis) => axis).filter((axis) => !isCopied && scales[axis] !== 1)
    return (dy) => [
      () => {
        const shapeNow = [...y]
        return resized.toReversed().reduce((gradient, axis) => {
          const sizes = { from: at(x, axis), to: at(y, axis), scale: at(scales, axis) }
          const weights = builder.constant(
            floatTensor(interpolationWeights(node, sizes), [sizes.from, sizes.to]),
          )
          const shaped = [...shapeNow]
          shapeNow[axis] = sizes.from
          return backwardAlongAxis(emitter, { gradient, shape: shaped, axis, weights }, shapeNow)
        }, dy)
      },
    ]
  },
}

interface Along {
  gradient: string
  shape: Shape
  axis: number
  /** [inputs, outputs] */
  weights: string
}

function backwardAlongAxis(
  { builder }: Emitter,
  { gradient, shape, axis, weights }: Along,
  after: Shape,
): string {
  const outer = elementCount(shape.slice(0, axis))
  const inner = elementCount(shape.slice(axis + 1))
  if (inner === 1) {
    const rows = builder.reshape(gradient, [outer, at(shape, axis)])
    return builder.reshape(builder.add('Gemm', [rows, weights], { transB: int(1) }), after)
  }
  const columns = builder.reshape(gradient, [outer, at(shape, axis), inner])
  return builder.reshape(builder.add('MatMul', [weights, columns]), after)
}

interface Sizes {
  from: number
  to: number
  scale: number
}

/** Returns a row-major [inputs, outputs] matrix. Entry (i, j) is the weight of input i in output j. */
function interpolationWeights(node: Node, sizes: Sizes): Float32Array {
  const weights = new Float32Array(sizes.from * sizes.to)
  const add = (from: number, to: number, weight: number): void => {
    const index = from * sizes.to + to
    weights[index] = (weights[index] ?? 0) + weight
  }
  const coordinate = COORDINATES.get(getCoordinateMode(node))
  const last = sizes.from - 1
  for (let to = 0; to < sizes.to; to++) {
    const position = coordinate?.(to, sizes) ?? 0
    if (getString(node, 'mode', 'nearest') === 'nearest') {
      add(clamp(getRounding(node)(position), last), to, 1)
    } else {
      const inside = clamp(position, last)
      const lower = Math.floor(inside)
      add(lower, to, 1 - (inside - lower))
      if (lower < last) add(lower + 1, to, inside - lower)
    }
  }
  return weights
}

function clamp(position: number, last: number): number {
  return Math.min(Math.max(position, 0), last)
}

type Coordinate = (to: number, sizes: Sizes) => number

/** Rounds to float32 after every operation, like ONNX Runtime, because rounding decides nearest-neighbor ties. */
const halfPixel: Coordinate = (to, { scale }) =>
  Math.fround(Math.fround((to + 0.5) / Math.fround(scale)) - 0.5)

const COORDINATES: ReadonlyMap<string, Coordinate> = new Map<string, Coordinate>([
  ['half_pixel', halfPixel],
  ['pytorch_half_pixel', (to, sizes) => (sizes.to > 1 ? halfPixel(to, sizes) : 0)],
  ['asymmetric', (to, { scale }) => Math.fround(to / Math.fround(scale))],
  ['align_corners', (to, { from, to: size }) => (size > 1 ? Math.fround((to * (from - 1)) / (size - 1)) : 0)],
])

function getCoordinateMode(node: Node): string {
  return getString(node, 'coordinate_transformation_mode', 'half_pixel')
}

function getRounding(node: Node): (position: number) => number {
  const mode = getString(node, 'nearest_mode', 'round_prefer_floor')
  if (mode === 'floor') return Math.floor
  if (mode === 'ceil') return Math.ceil
  if (mode === 'round_prefer_ceil') return (position) => Math.floor(position + 0.5)
  return (position) => Math.ceil(position - 0.5)
}

export const resizing: Record<string, Operator> = { Resize: resize }
