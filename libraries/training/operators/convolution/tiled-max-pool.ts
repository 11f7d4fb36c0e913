/*
 * MaxPool for non-overlapping windows, as the elementwise maximum of spatial-first slices. The first maximum gets the
 * gradient, which matches ONNX Runtime's Indices output.
 */
import type { Shape } from '../../graph/builder.ts'
import type { Node } from '../../graph/graph.ts'
import { type Backward, type Emitter, input } from '../common/operator.ts'
import { toBatchFirst, concat, emitBatchFirst, slice, toSpatialFirst } from './spatial-first.ts'
import { at, type Window } from '../common/window.ts'

/** Whether the windows are small and exactly tile a 2-D input. */
export function isTiling({ kernel, strides, dilations, before, after }: Window, x: Shape): boolean {
  const covers = kernel.every((size, axis) => size === at(strides, axis) && at(x, axis + 2) % size === 0)
  const plain = [...before, ...after].every((size) => size === 0) && dilations.every((each) => each === 1)
  return x.length === 4 && covers && plain && at(kernel, 0) * at(kernel, 1) <= 9
}

export function emitTiledMaxPool(node: Node, emitter: Emitter, window: Window): Backward {
  const { builder } = emitter
  const [batch = 1, channels = 1, height = 1, width = 1] = emitter.shape(input(node, 0))
  const [rows = 1, columns = 1] = window.kernel
  const x = toSpatialFirst(builder, input(node, 0))
  const elements = Array.from({ length: rows * columns }, (_, index) =>
    slice(builder, x, {
      starts: [Math.floor(index / columns), index % columns],
      ends: [height, width],
      axes: [0, 1],
      steps: [rows, columns],
    }),
  )
  const y = builder.add('Max', elements)
  emitBatchFirst(node, emitter, y)
  return (dy) => [
    () => {
      const parts = routeGradient(emitter, { elements, y }, toSpatialFirst(builder, dy))
      const pooled = [height / rows, width / columns]
      const lines = Array.from({ length: rows }, (_, row) => {
        const line = parts.slice(row * columns, (row + 1) * columns)
        const each = line.map((part) => builder.reshape(part, [...pooled, 1, batch * channels]))
        return builder.reshape(concat(builder, each, 2), [at(pooled, 0), 1, width, batch * channels])
      })
      return toBatchFirst(
        builder,
        builder.reshape(concat(builder, lines, 1), [height, width, batch, channels]),
      )
    },
  ]
}

/** Routes the gradient to the first maximum of each window. Returns one gradient per window element. */
function routeGradient(
  { builder }: Emitter,
  { elements, y }: { elements: readonly string[]; y: string },
  dy: string,
): string[] {
  const zero = builder.scalar(0)
  let rest = dy
  return elements.map((element, index) => {
    if (index === elements.length - 1) return rest
    const part = builder.add('Where', [builder.add('Equal', [element, y]), rest, zero])
    rest = builder.add('Sub', [rest, part])
    return part
  })
}
