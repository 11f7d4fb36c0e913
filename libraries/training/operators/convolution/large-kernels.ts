/*
 * Computes large-kernel convolutions in the spatial-first layout. Uses Winograd if there are many channels and im2col
 * if there are very few. With im2col, the weight gradient reuses the patch matrix.
 */
import type { GraphBuilder } from '../../graph/builder.ts'
import { int, ints, type Node } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { emitDataGradient } from './data-gradient.ts'
import { type Backward, input } from '../common/operator.ts'
import { toBatchFirst, concat, emitBatchFirst, slice, toSpatialFirst } from './spatial-first.ts'
import { at, type Convolution, readsLargeImage } from '../common/window.ts'
import { Winograd, shouldUseWinograd } from './winograd.ts'
import { emitPlaneWinograd, shouldTransformPlanes } from './winograd-planes.ts'

const FEW_CHANNELS = 4
const LARGE_KERNEL = 25

/** Emits Winograd or im2col if faster than a plain Conv. Otherwise returns undefined. */
export function emitSpatialFirst(node: Node, convolution: Convolution): Backward | undefined {
  const { emitter, window, group, w, y } = convolution
  if (emitter.mode !== 'training' || group !== 1 || w.length !== 4) return undefined
  const dense = [...window.strides, ...window.dilations].every((each) => each === 1)
  if (dense && shouldUseWinograd({ outputs: y.slice(2), kernel: w })) return emitWinograd(node, convolution)
  if (dense && shouldTransformPlanes(convolution)) return emitPlaneWinograd(node, convolution)
  return shouldUseIm2col(convolution) ? emitIm2col(node, convolution) : undefined
}

/** On large images the transposes do not fit in the cache, and cost more than the convolution. */
function shouldUseIm2col(convolution: Convolution): boolean {
  const { window, w } = convolution
  const taps = elementCount(window.kernel)
  return at(w, 1) <= FEW_CHANNELS && taps >= LARGE_KERNEL && at(w, 0) >= 8 && !readsLargeImage(convolution)
}

function emitWinograd(node: Node, { emitter, window, x, w, y }: Convolution): Backward {
  const { builder } = emitter
  builder.recordFusion('WinogradConvolution')
  const winograd = new Winograd({
    builder,
    inputs: x.slice(2),
    outputs: y.slice(2),
    before: window.before,
    batch: at(x, 0),
    kernel: w,
  })
  const made = winograd.forward(toSpatialFirst(builder, input(node, 0)), input(node, 1))
  const bias = input(node, 2)
  emitBatchFirst(node, emitter, bias === '' ? made.y : builder.add('Add', [made.y, bias]))
  return (dy) => {
    const gradient = toSpatialFirst(builder, dy)
    const { x: dx, w: dw } = winograd.backward(gradient, made)
    return [() => toBatchFirst(builder, dx()), dw, biasGradient(builder, bias, gradient)]
  }
}

function emitIm2col(node: Node, convolution: Convolution): Backward {
  const { emitter, window, w, y } = convolution
  const { builder } = emitter
  builder.recordFusion('ConvolutionAsProduct')
  const [batch = 1, made = 1, height = 1, width = 1] = y
  const positions = height * width * batch
  const values = elementCount(w.slice(1))
  const windows = builder.reshape(extractPatches(node, convolution), [values, positions])
  const transposed = builder.add('Transpose', [input(node, 1)], { perm: ints([2, 3, 1, 0]) })
  const weight = builder.reshape(transposed, [values, made])
  const bias = input(node, 2)
  const flat = builder.add('Gemm', [windows, weight, ...(bias === '' ? [] : [bias])], { transA: int(1) })
  emitBatchFirst(node, emitter, builder.reshape(flat, [height, width, batch, made]))
  return (dy) => {
    const gradient = toSpatialFirst(builder, dy)
    return [
      () => emitDataGradient(convolution, { w: input(node, 1), dy }),
      () => {
        const product = builder.add('Gemm', [windows, builder.reshape(gradient, [positions, made])])
        const shaped = builder.reshape(product, [...window.kernel, at(w, 1), made])
        return builder.add('Transpose', [shaped], { perm: ints([3, 2, 0, 1]) })
      },
      biasGradient(builder, bias, gradient),
    ]
  }
}

/** im2col: returns [kernel height · kernel width · channels, height, width, batch]. */
function extractPatches(node: Node, { emitter: { builder }, window, y }: Convolution): string {
  const outermost = builder.add('Transpose', [input(node, 0)], { perm: ints([1, 2, 3, 0]) })
  const pads = [0, ...window.before, 0, 0, ...window.after, 0]
  const padded = pads.some((size) => size !== 0)
    ? builder.add('Pad', [outermost, builder.int64(pads)])
    : outermost
  const [rows = 1, columns = 1] = window.kernel
  const taps = Array.from({ length: rows * columns }, (_, tap) => {
    const starts = [
      Math.floor(tap / columns) * at(window.dilations, 0),
      (tap % columns) * at(window.dilations, 1),
    ]
    const ends = starts.map((start, axis) => start + (at(y, axis + 2) - 1) * at(window.strides, axis) + 1)
    return slice(builder, padded, { starts, ends, axes: [1, 2], steps: window.strides })
  })
  return concat(builder, taps, 0)
}

function biasGradient(builder: GraphBuilder, bias: string, dy: string): (() => string) | undefined {
  return bias === '' ? undefined : () => builder.reduceSum(dy, [0, 1, 2], false)
}
