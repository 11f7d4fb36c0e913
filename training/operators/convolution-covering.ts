/*
 * Convolutions whose kernel spans a whole axis, such as the embedding axis in text models. That axis has a single
 * window, so it can be merged into the channels. The result is a lower-rank convolution or a matrix product, whose
 * gradients avoid the large padding that a wide kernel needs.
 */
import { int, ints, type Node } from '../model/graph.ts'
import { elementCount } from '../manifest.ts'
import { gradientOfWindowed } from './convolution-data.ts'
import { gradientOfWeight } from './convolution-weight.ts'
import { type Backward, emitInstead, type Emitter, input } from './operator.ts'
import { allBut, type Convolution, at, type Window } from './window.ts'

/** Emits the node in this form if its kernel spans an axis. Otherwise returns undefined. */
export function emitCovering(node: Node, convolution: Convolution): Backward | undefined {
  const { emitter, window, group, x, w, y } = convolution
  const covered = window.kernel.map((_, axis) => axis).filter((axis) => isCovered(convolution, axis))
  if (emitter.mode !== 'training' || group !== 1 || covered.length === 0) return undefined
  const { builder } = emitter
  builder.fused('ConvolutionAsProduct')
  const left = window.kernel.map((_, axis) => axis).filter((axis) => !covered.includes(axis))
  const joined = joining(emitter, covered, left)
  const narrow: Convolution = {
    emitter,
    group,
    window: windowOver(window, left),
    x: joined.shape(x),
    w: joined.shape(w),
    y: [...y.slice(0, 2), ...left.map((axis) => at(y, axis + 2))],
  }
  const values = { x: joined.forth(input(node, 0), x), w: joined.forth(input(node, 1), w) }
  const made = left.length === 0 ? product(node, emitter, values) : convolved(node, narrow, values)
  emitInstead(node, emitter, { op: 'Reshape', inputs: [made, builder.int64(y)], attributes: {} })
  return (dy) => {
    const gradient = builder.reshape(dy, narrow.y)
    const isProduct = left.length === 0
    return [
      () => {
        const ofX = isProduct
          ? builder.add('Gemm', [gradient, values.w])
          : gradientOfWindowed(narrow, { w: values.w, dy: gradient })
        return joined.back(ofX, x)
      },
      () => {
        const ofW = isProduct
          ? builder.add('Gemm', [gradient, values.x], { transA: int(1) })
          : gradientOfWeight(narrow, { x: values.x, dy: gradient })
        return joined.back(ofW, w)
      },
      input(node, 2) === '' ? undefined : () => builder.reduceSum(dy, allBut(1, y.length), false),
    ]
  }
}

function isCovered({ window, x, y }: Convolution, axis: number): boolean {
  const size = at(window.kernel, axis)
  const isWhole = size > 1 && size === at(x, axis + 2) && at(y, axis + 2) === 1
  return isWhole && at(window.before, axis) === 0 && at(window.dilations, axis) === 1
}

function windowOver(window: Window, axes: readonly number[]): Window {
  const chosen = (values: readonly number[]): number[] => axes.map((axis) => at(values, axis))
  return {
    kernel: chosen(window.kernel),
    strides: chosen(window.strides),
    dilations: chosen(window.dilations),
    before: chosen(window.before),
    after: chosen(window.after),
  }
}

function biasOf(node: Node): string[] {
  return input(node, 2) === '' ? [] : [input(node, 2)]
}

function product(node: Node, { builder }: Emitter, { x, w }: { x: string; w: string }): string {
  return builder.add('Gemm', [x, w, ...biasOf(node)], { transB: int(1) })
}

function convolved(node: Node, { emitter, window }: Convolution, { x, w }: { x: string; w: string }): string {
  return emitter.builder.add('Conv', [x, w, ...biasOf(node)], {
    strides: ints(window.strides),
    dilations: ints(window.dilations),
    pads: ints([...window.before, ...window.after]),
  })
}

interface Joining {
  shape: (full: readonly number[]) => number[]
  forth: (value: string, full: readonly number[]) => string
  back: (value: string, full: readonly number[]) => string
}

/** Returns conversions that merge the spanned axes into the channel axis and split them out again. */
function joining({ builder }: Emitter, covered: readonly number[], left: readonly number[]): Joining {
  const order = [0, 1, ...[...covered, ...left].map((axis) => axis + 2)]
  const isInOrder = order.every((axis, position) => axis === position)
  const turned = (value: string, perm: readonly number[]): string =>
    isInOrder ? value : builder.add('Transpose', [value], { perm: ints(perm) })
  const shape = (full: readonly number[]): number[] => {
    const channels = elementCount([at(full, 1), ...covered.map((axis) => at(full, axis + 2))])
    return [at(full, 0), channels, ...left.map((axis) => at(full, axis + 2))]
  }
  return {
    shape,
    forth: (value, full) => builder.reshape(turned(value, order), shape(full)),
    back: (value, full) => {
      const whole = builder.reshape(
        value,
        order.map((axis) => at(full, axis)),
      )
      return turned(
        whole,
        order.map((_, axis) => order.indexOf(axis)),
      )
    },
  }
}
