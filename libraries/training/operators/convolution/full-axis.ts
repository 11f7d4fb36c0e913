/*
 * Convolutions whose kernel spans a whole axis, such as a text model's embedding axis. Merging that axis into the
 * channels gives a lower-rank convolution or a matrix product. The gradients then need no large padding.
 */
import { int, ints, type Node } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { emitDataGradient } from './data-gradient.ts'
import { emitWeightGradient } from './weight-gradient.ts'
import { type Backward, emitReplacement, type Emitter, input } from '../common/operator.ts'
import { axesExcept, type Convolution, at, type Window } from '../common/window.ts'

/** Emits the merged form and returns its backward function, or undefined if the kernel spans no axis. */
export function emitFullAxis(node: Node, convolution: Convolution): Backward | undefined {
  const { emitter, window, group, x, w, y } = convolution
  const covered = window.kernel.map((_, axis) => axis).filter((axis) => spansAxis(convolution, axis))
  if (emitter.mode !== 'training' || group !== 1 || covered.length === 0) return undefined
  const { builder } = emitter
  builder.recordFusion('ConvolutionAsProduct')
  const left = window.kernel.map((_, axis) => axis).filter((axis) => !covered.includes(axis))
  const joined = createAxisMerger(emitter, covered, left)
  const narrow: Convolution = {
    emitter,
    group,
    window: selectWindowAxes(window, left),
    x: joined.shape(x),
    w: joined.shape(w),
    y: [...y.slice(0, 2), ...left.map((axis) => at(y, axis + 2))],
  }
  const values = { x: joined.merge(input(node, 0), x), w: joined.merge(input(node, 1), w) }
  const result = left.length === 0 ? emitGemm(node, emitter, values) : emitConv(node, narrow, values)
  emitReplacement(node, emitter, { op: 'Reshape', inputs: [result, builder.int64(y)] })
  return (dy) => {
    const gradient = builder.reshape(dy, narrow.y)
    const isProduct = left.length === 0
    return [
      () => {
        const dx = isProduct
          ? builder.add('Gemm', [gradient, values.w])
          : emitDataGradient(narrow, { w: values.w, dy: gradient })
        return joined.split(dx, x)
      },
      () => {
        const dw = isProduct
          ? builder.add('Gemm', [gradient, values.x], { transA: int(1) })
          : emitWeightGradient(narrow, { x: values.x, dy: gradient })
        return joined.split(dw, w)
      },
      input(node, 2) === '' ? undefined : () => builder.reduceSum(dy, axesExcept(1, y.length), false),
    ]
  }
}

function spansAxis({ window, x, y }: Convolution, axis: number): boolean {
  const size = at(window.kernel, axis)
  const isWhole = size > 1 && size === at(x, axis + 2) && at(y, axis + 2) === 1
  return isWhole && at(window.before, axis) === 0 && at(window.dilations, axis) === 1
}

function selectWindowAxes(window: Window, axes: readonly number[]): Window {
  const chosen = (values: readonly number[]): number[] => axes.map((axis) => at(values, axis))
  return {
    kernel: chosen(window.kernel),
    strides: chosen(window.strides),
    dilations: chosen(window.dilations),
    before: chosen(window.before),
    after: chosen(window.after),
  }
}

function getBiasInputs(node: Node): string[] {
  return input(node, 2) === '' ? [] : [input(node, 2)]
}

function emitGemm(node: Node, { builder }: Emitter, { x, w }: { x: string; w: string }): string {
  return builder.add('Gemm', [x, w, ...getBiasInputs(node)], { transB: int(1) })
}

function emitConv(node: Node, { emitter, window }: Convolution, { x, w }: { x: string; w: string }): string {
  return emitter.builder.add('Conv', [x, w, ...getBiasInputs(node)], {
    strides: ints(window.strides),
    dilations: ints(window.dilations),
    pads: ints([...window.before, ...window.after]),
  })
}

interface AxisMerger {
  shape: (full: readonly number[]) => number[]
  merge: (value: string, full: readonly number[]) => string
  split: (value: string, full: readonly number[]) => string
}

/** Returns conversions that merge the spanned axes into the channel axis and split them out again. */
function createAxisMerger(
  { builder }: Emitter,
  covered: readonly number[],
  left: readonly number[],
): AxisMerger {
  const order = [0, 1, ...[...covered, ...left].map((axis) => axis + 2)]
  const isInOrder = order.every((axis, position) => axis === position)
  const transpose = (value: string, perm: readonly number[]): string =>
    isInOrder ? value : builder.add('Transpose', [value], { perm: ints(perm) })
  const shape = (full: readonly number[]): number[] => {
    const channels = elementCount([at(full, 1), ...covered.map((axis) => at(full, axis + 2))])
    return [at(full, 0), channels, ...left.map((axis) => at(full, axis + 2))]
  }
  return {
    shape,
    merge: (value, full) => builder.reshape(transpose(value, order), shape(full)),
    split: (value, full) => {
      const whole = builder.reshape(
        value,
        order.map((axis) => at(full, axis)),
      )
      return transpose(
        whole,
        order.map((_, axis) => order.indexOf(axis)),
      )
    },
  }
}
