/* The forward convolution and its gradient with respect to the input data. */
import { floatTensor, int, ints } from '../../graph/graph.ts'
import { at, type Convolution, transposeAttributes, type Window } from '../common/window.ts'

export function emitForwardConv(
  { emitter, window, group }: Convolution,
  values: { w: string; x: string },
): string {
  return emitter.builder.add('Conv', [values.x, values.w], {
    group: int(group),
    strides: ints(window.strides),
    dilations: ints(window.dilations),
    pads: ints([...window.before, ...window.after]),
  })
}

/** Emits the gradient of x from the gradient of y. */
export function emitDataGradient(convolution: Convolution, values: { w: string; dy: string }): string {
  const { emitter, window, group, x, w, y } = convolution
  const pads = flippedPads(window)
  const oneDimensional = window.kernel.length === 1
  const perChannel = group > 1 && at(w, 1) === 1
  const suitable = oneDimensional || group === 1 || perChannel
  if (pads && suitable && window.strides.every((stride) => stride === 1)) {
    // At stride 1, Conv with a flipped kernel equals ConvTranspose and is faster in ONNX Runtime.
    return emitter.builder.add('Conv', [values.dy, flipKernel(convolution, values.w)], {
      group: int(group),
      dilations: ints(window.dilations),
      pads: ints(pads),
    })
  }
  const spread = perChannel ? emitZeroInserted(convolution, values) : undefined
  if (spread !== undefined) return spread
  const attributes = { group: int(group), ...transposeAttributes(window, y.slice(2), x.slice(2)) }
  return emitter.builder.add('ConvTranspose', [values.dy, values.w], attributes)
}

/** Above this width, inserting zeros into a row with a matrix product costs more than it saves. */
const MAX_SPREAD_WIDTH = 64

/**
 * ONNX Runtime's depthwise ConvTranspose runs channel by channel. It is faster to insert zeros between the gradients
 * with one matrix product and then convolve at stride 1. Returns undefined if that is not possible.
 */
function emitZeroInserted(convolution: Convolution, values: { w: string; dy: string }): string | undefined {
  const { emitter, window, group, x, y } = convolution
  const { builder } = emitter
  const sizes = window.strides.map((stride, axis) => stride * at(y, axis + 2))
  const before = flippedPads(window)?.slice(0, 2)
  const after = sizes.map((size, axis) => at(x, axis + 2) + at(window.before, axis) - size)
  if (!before || sizes.length !== 2 || at(y, 3) > MAX_SPREAD_WIDTH || after.some((size) => size < 0))
    return undefined
  // Expand each gradient row into a row with gaps, followed by the zero rows below it.
  const width = at(y, 3)
  const made = at(window.strides, 0) * at(sizes, 1)
  const places = new Float32Array(width * made)
  for (let column = 0; column < width; column++) places[column * (made + at(window.strides, 1))] = 1
  const rows = builder.add('MatMul', [values.dy, builder.constant(floatTensor(places, [width, made]))])
  const spread = builder.reshape(rows, [...y.slice(0, 2), ...sizes])
  return builder.add('Conv', [spread, flipKernel(convolution, values.w)], {
    group: int(group),
    dilations: ints(window.dilations),
    pads: ints([...before, ...after]),
  })
}

/** Returns the padding that makes the flipped kernel act as ConvTranspose, or undefined if any pad is negative. */
function flippedPads({ kernel, dilations, before, after }: Window): number[] | undefined {
  const reach = kernel.map((size, axis) => at(dilations, axis) * (size - 1))
  const pads = [before, after].flatMap((side) => reach.map((size, axis) => size - at(side, axis)))
  return pads.every((size) => size >= 0) ? pads : undefined
}

/** Reverses the kernel spatially and swaps output and input channels within each group. */
function flipKernel(convolution: Convolution, weight: string): string {
  const { emitter, window, group, w } = convolution
  const { builder } = emitter
  const { kernel } = window
  const axes = kernel.map((_, axis) => axis + 2)
  const reversed = reverseKernel(convolution, weight)
  const [outputs = 1, inputs = 1] = w
  if (group === 1) return builder.add('Transpose', [reversed], { perm: ints([1, 0, ...axes]) })
  if (outputs === group && inputs === 1) return reversed
  const grouped = builder.reshape(reversed, [group, outputs / group, inputs, ...kernel])
  const exchanged = builder.add('Transpose', [grouped], {
    perm: ints([0, 2, 1, ...axes.map((axis) => axis + 1)]),
  })
  return builder.reshape(exchanged, [group * inputs, outputs / group, ...kernel])
}

function reverseKernel({ emitter: { builder }, window: { kernel } }: Convolution, weight: string): string {
  if (kernel.every((size) => size === 1)) return weight
  const axes = kernel.map((_, axis) => axis + 2)
  const every = (value: number): string => builder.int64(axes.map(() => value))
  const backwards = [every(-1), every(-Number.MAX_SAFE_INTEGER), builder.int64(axes), every(-1)]
  return builder.add('Slice', [weight, ...backwards])
}
