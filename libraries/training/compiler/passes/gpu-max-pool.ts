/*
 * Emulates MaxPool's Indices output. The backward pass needs it, but the WebGPU provider lacks it. Each window element
 * is compared with the maximum, and the first match wins, as on the CPU.
 */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { elementCount } from '../../manifest.ts'
import { getInts, MAX_FLOAT32, type Node } from '../../graph/graph.ts'
import { at, listPositions, getExtent, type Window, getWindow } from '../../operators/common/window.ts'

/** Each element of a window costs four nodes. Larger windows are left to the CPU. */
const MAX_WINDOW = 27

/** Indices are int32, because GPUs lack int64. Only the gradient's ScatterElements reads them. */
export function maxPoolWithIndices(
  builder: GraphBuilder,
  node: Node,
  getShape: (name: string) => Shape,
): string[] | undefined {
  const [input = ''] = node.inputs
  const [output = '', indices] = node.outputs
  const kernel = getInts(node, 'kernel_shape') ?? []
  if (indices === undefined || elementCount(kernel) > MAX_WINDOW) return undefined
  const x = getShape(input)
  const y = getShape(output)
  const window = getWindow(node, kernel, { x, y })
  const elements = sliceWindows(builder, input, window, { x, y })
  const maximum = elements.reduce((most, next) => builder.add('Max', [most, next]))

  const int32Constant = (values: readonly number[], shape: Shape): string =>
    builder.constant({ type: 'int32', shape, data: Int32Array.from(values) })
  const flatIndex = (position: Shape, steps: Shape): number =>
    position.reduce((sum, each, axis) => sum + each * at(steps, axis) * elementCount(x.slice(axis + 3)), 0)
  const offsets = listPositions(kernel).map((tap) => int32Constant([flatIndex(tap, window.dilations)], []))
  const inWindow = elements.reduceRight(
    (later, element, tap) =>
      builder.add('Where', [builder.add('Equal', [element, maximum]), offsets[tap] ?? '', later]),
    int32Constant([0], []),
  )
  const ones = kernel.map(() => 1)
  const corners = listPositions(y.slice(2)).map(
    (each) => flatIndex(each, window.strides) - flatIndex(window.before, ones),
  )
  const planes = Array.from({ length: at(x, 0) * at(x, 1) }, (_, plane) => plane * elementCount(x.slice(2)))
  const inPlane = builder.add('Add', [inWindow, int32Constant(corners, y.slice(2))])
  return [maximum, builder.add('Add', [inPlane, int32Constant(planes, [...x.slice(0, 2), ...ones])])]
}

/** Returns one strided slice per kernel position. The slice contains that position's element from every window. */
function sliceWindows(
  builder: GraphBuilder,
  input: string,
  window: Window,
  { x, y }: { x: Shape; y: Shape },
): string[] {
  const { kernel, strides, dilations, before } = window
  const after = kernel.map((_, axis) =>
    Math.max(0, getExtent(window, y, axis) - at(x, axis + 2) - at(before, axis)),
  )
  const pads = builder.int64([0, 0, ...before, 0, 0, ...after])
  const padded = builder.add('Pad', [input, pads, builder.scalar(-MAX_FLOAT32)])
  return listPositions(kernel).map((tap) => {
    const starts = tap.map((position, axis) => position * at(dilations, axis))
    const ends = starts.map((start, axis) => start + (at(y, axis + 2) - 1) * at(strides, axis) + 1)
    const bounds = [starts, ends, kernel.map((_, axis) => axis + 2), strides]
    return builder.add('Slice', [padded, ...bounds.map((each) => builder.int64(each))])
  })
}
