/*
 * Computes a 2-D convolution's weight gradient as one multithreaded product. The data is shifted once per kernel row,
 * and the output gradient once per kernel column. A 3×3 kernel thus needs six copies, not nine.
 */
import type { GraphBuilder } from '../../graph/builder.ts'
import { elementCount } from '../../manifest.ts'
import { floatTensor, int, ints } from '../../graph/graph.ts'
import { at, type Convolution } from '../common/window.ts'
import { zerosLike } from '../common/zeros.ts'

/** True if the input and output widths are equal and each sample's product is cheap compared with the copies. */
export function shouldUseShifts({ window, group, x, w, y }: Convolution): boolean {
  const { kernel, strides } = window
  const isDense = group === 1 && strides.every((stride) => stride === 1) && kernel.every((size) => size > 1)
  if (!isDense || kernel.length !== 2 || at(x, 3) !== at(y, 3)) return false
  return elementCount(w) <= 3 * (at(w, 0) + at(w, 1)) * elementCount(y.slice(2))
}

export function emitShiftedGradient(convolution: Convolution, values: { x: string; dy: string }): string {
  const { emitter, window, x, y } = convolution
  const { builder } = emitter
  const batch = at(x, 0)
  const width = at(x, 3)
  const inData = elementCount(x.slice(2))
  const inWindows = elementCount(y.slice(2))
  const shiftsAlong = (axis: number): number[] =>
    Array.from(
      { length: at(window.kernel, axis) },
      (_, tap) => tap * at(window.dilations, axis) - at(window.before, axis),
    )
  const rows = shiftsAlong(0).map((shift) => -shift * width)
  const columns = shiftsAlong(1)
  const extent = {
    first: Math.min(...rows, ...columns),
    end: Math.max(Math.max(...rows) + inData, Math.max(...columns) + inWindows),
  }
  const data = builder.reshape(values.x, [batch, at(x, 1), inData])
  const gradient = builder.reshape(values.dy, [batch, at(y, 1), inWindows])
  // Mask windows at the end of a row, which would otherwise read the next row instead of padding.
  const masked = (shift: number): string => {
    const isInside = (place: number): boolean => Math.floor(((place % width) + shift) / width) === 0
    const row = builder.constant(
      floatTensor(
        Array.from({ length: width }, (_, place) => Number(isInside(place))),
        [width],
      ),
    )
    return shift === 0
      ? gradient
      : builder.add('Mul', [gradient, builder.add('Tile', [row, builder.int64([at(y, 2)])])])
  }
  const left = stackShifted(
    builder,
    columns.map((shift) => ({ value: masked(shift), shift })),
    [batch, at(y, 1), inWindows],
    extent,
  )
  const right = stackShifted(
    builder,
    rows.map((shift) => ({ value: data, shift })),
    [batch, at(x, 1), inData],
    extent,
  )
  const products = builder.add('MatMul', [left, builder.add('Transpose', [right], { perm: ints([0, 2, 1]) })])
  return toKernel(convolution, builder.reduceSum(products, [0], false))
}

/** [outputs · columns, inputs · rows] → [outputs, inputs, rows, columns] */
function toKernel({ emitter: { builder, hasLargeImages }, w }: Convolution, total: string): string {
  const [outputs = 1, inputs = 1, rows = 1, columns = 1] = w
  // ONNX Runtime would replace a final Reshape with a new node and run that first, against graph/order.ts.
  if (hasLargeImages) {
    const split = builder.reshape(total, [outputs, columns, inputs, rows])
    return builder.add('Transpose', [split], { perm: ints([0, 2, 3, 1]) })
  }
  const split = builder.reshape(total, [outputs, columns, inputs * rows])
  return builder.reshape(builder.add('Transpose', [split], { perm: ints([0, 2, 1]) }), w)
}

/** Stacks zero-padded copies, each offset by its shift, into [batch, channels · copies, end - first]. */
function stackShifted(
  builder: GraphBuilder,
  copies: readonly { value: string; shift: number }[],
  [batch, channels, size]: readonly [number, number, number],
  { first, end }: { first: number; end: number },
): string {
  const zeros = (count: number): string[] =>
    count === 0 ? [] : [zerosLike(builder, [batch, channels, count])]
  const parts = copies.flatMap(({ value, shift }) => [
    ...zeros(shift - first),
    value,
    ...zeros(end - shift - size),
  ])
  return builder.reshape(builder.add('Concat', parts, { axis: int(2) }), [
    batch,
    channels * copies.length,
    end - first,
  ])
}
