/* Max and average pooling. If several elements equal the maximum, the first gets the gradient (as in Indices). */
import type { Shape } from '../../graph/builder.ts'
import { ModelError } from '../../errors.ts'
import {
  type Attributes,
  describeNode,
  floatTensor,
  int,
  getInt,
  ints,
  getInts,
  type Node,
} from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { emitTiledMaxPool, isTiling } from './tiled-max-pool.ts'
import { emitAsIs, type Emitter, input, type Operator, output } from '../common/operator.ts'
import { at, validateSpatialRank, transposeAttributes, type Window, getWindow } from '../common/window.ts'

const maxPool: Operator = {
  validate: (node) => validateSpatialRank(getInts(node, 'kernel_shape')?.length ?? 0),
  emit: (given, emitter) => {
    const { builder } = emitter
    assertSize(given, emitter)
    // Force row-major Indices. Only this backward pass reads them.
    const node = { ...given, attributes: { ...given.attributes, storage_order: int(0) } }
    if (emitter.mode === 'evaluation') {
      builder.append({ ...node, outputs: [output(node)] })
      return () => []
    }
    const window = poolWindow(node, emitter)
    if (isTiling(window, emitter.shape(input(node, 0)))) return emitTiledMaxPool(node, emitter, window)
    const indices = builder.fresh(`${output(node)}.indices`)
    builder.append({ ...node, outputs: [output(node), indices] })
    const x = emitter.shape(input(node, 0))
    return (dy) => [
      () => {
        const zeros = builder.add('ConstantOfShape', [builder.int64([elementCount(x)])])
        const flat = [indices, dy].map((value) => builder.reshape(value, [-1]))
        const scattered = builder.add('ScatterElements', [zeros, ...flat], scatterAttributes(node, emitter))
        return builder.reshape(scattered, x)
      },
    ]
  },
}

/** Overlapping windows need their gradients summed. Otherwise a plain write is faster. */
function scatterAttributes(node: Node, emitter: Emitter): Attributes {
  const { kernel, strides, dilations } = poolWindow(node, emitter)
  const isDisjoint = kernel.every((size, axis) => at(strides, axis) > (size - 1) * at(dilations, axis))
  return isDisjoint ? { axis: int(0) } : { axis: int(0), reduction: { kind: 'string', value: 'add' } }
}

/**
 * Rejects a ceil_mode window that starts past the end of the input. ONNX Runtime drops such a window at run time, but
 * shape inference still counts it. The mismatch breaks buffer reuse in a training step.
 */
function assertSize(node: Node, emitter: Emitter): void {
  if (getInt(node, 'ceil_mode', 0) === 0 || emitter.mode === 'evaluation') return
  const x = emitter.shape(input(node, 0))
  const { kernel, strides, dilations, before, after } = poolWindow(node, emitter)
  const axis = strides.findIndex((stride, index) => {
    const behind = at(x, index + 2) + at(before, index)
    const reach = (at(kernel, index) - 1) * at(dilations, index) + 1
    return Math.ceil((behind + at(after, index) - reach) / stride) * stride >= behind
  })
  if (axis < 0) return
  throw new ModelError(
    `${describeNode(node)}: with ceil_mode its last window along spatial dimension ${axis} would start past the end ` +
      'of the input, where ONNX Runtime and its shape inference disagree; export the model with ceil_mode 0',
  )
}

function poolWindow(node: Node, { shape }: Emitter): Window {
  return getWindow(node, getInts(node, 'kernel_shape') ?? [], {
    x: shape(input(node, 0)),
    y: shape(output(node)),
  })
}

const averagePool: Operator = {
  validate: (node) => validateSpatialRank(getInts(node, 'kernel_shape')?.length ?? 0),
  emit: (node, emitter) => {
    assertSize(node, emitter)
    emitAsIs(node, emitter)
    const { builder } = emitter
    const x = emitter.shape(input(node, 0))
    const y = emitter.shape(output(node))
    return (dy) => [
      () => {
        const window = poolWindow(node, emitter)
        const outputs = y.slice(2)
        const share = builder.constant(
          floatTensor(averageWeights(node, window, { x, y }), [1, 1, ...outputs]),
        )
        const planes = (x[0] ?? 1) * (x[1] ?? 1)
        const each = builder.reshape(builder.add('Mul', [dy, share]), [planes, 1, ...outputs])
        const ones = builder.constant(
          floatTensor(Array(elementCount(window.kernel)).fill(1), [1, 1, ...window.kernel]),
        )
        const attributes = transposeAttributes(window, outputs, x.slice(2))
        return builder.reshape(builder.add('ConvTranspose', [each, ones], attributes), x)
      },
    ]
  },
}

/** Returns, for each output position, the reciprocal of the number of elements averaged. */
function averageWeights(node: Node, window: Window, shapes: { x: Shape; y: Shape }): number[] {
  const withPadding = getInt(node, 'count_include_pad', 0) === 1
  const counts = window.kernel.map((_, axis) => {
    const inputs = at(shapes.x, axis + 2)
    const from = withPadding ? -at(window.before, axis) : 0
    const to = withPadding ? inputs + at(window.after, axis) : inputs
    return Array.from({ length: at(shapes.y, axis + 2) }, (_, position) =>
      countWithin(window, axis, { position, from, to }),
    )
  })
  return counts
    .reduce((outer, inner) => outer.flatMap((a) => inner.map((b) => a * b)), [1])
    .map((count) => 1 / count)
}

/** With ceil_mode the last window may extend past the padding. That part is never counted. */
function countWithin(
  window: Window,
  axis: number,
  { position, from, to }: { position: number; from: number; to: number },
): number {
  const start = position * at(window.strides, axis) - at(window.before, axis)
  const taps = Array.from(
    { length: at(window.kernel, axis) },
    (_, tap) => start + tap * at(window.dilations, axis),
  )
  return taps.filter((tap) => tap >= from && tap < to).length
}

/** A MaxPool with a single window over the whole input. */
const globalMaxPool: Operator = {
  emit: (node, emitter) => {
    const kernel = emitter.shape(input(node, 0)).slice(2)
    return maxPool.emit({ ...node, op: 'MaxPool', attributes: { kernel_shape: ints(kernel) } }, emitter)
  },
}

const globalAveragePool: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    const { builder } = emitter
    const x = emitter.shape(input(node, 0))
    return (dy) => [
      () => {
        const share = builder.add('Mul', [dy, builder.scalar(1 / elementCount(x.slice(2)))])
        return builder.add('Expand', [share, builder.int64(x)])
      },
    ]
  },
}

export const pooling: Record<string, Operator> = {
  MaxPool: maxPool,
  AveragePool: averagePool,
  GlobalMaxPool: globalMaxPool,
  GlobalAveragePool: globalAveragePool,
}
