/*
 * The gradient of a convolution's weight. For each kernel element ("tap") it is the sum, over windows and samples, of
 * the tap's input times the output gradient. There are four strategies:
 * - shifts: one product per sample over a few shifted copies (shifts.ts).
 * - batch last: one matrix product per tap, with the batch as the last axis so that a tap's data is contiguous.
 * - batch first: one product per sample over all taps, then a sum. It transposes no data, so it is faster for small
 * kernels with many windows.
 * - per channel: a depthwise gradient is itself a depthwise convolution over batch · channels, with the output
 * gradients as kernels. It is fast if channels fill whole blocks, and reuses the forward pass's blocked layout
 * (compiler/blocked/).
 */
import type { Shape } from '../../graph/builder.ts'
import { int, ints } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { emitShiftedGradient, shouldUseShifts } from './shifts.ts'
import { swapForMatMul } from '../common/fused-transpose.ts'
import { at, type Convolution, listPositions, getExtent, readsLargeImage } from '../common/window.ts'
import { slice, concat } from './spatial-first.ts'

interface Values {
  x: string
  dy: string
}

export function emitWeightGradient(convolution: Convolution, values: Values): string {
  if (isPerChannel(convolution)) return perChannel(convolution, values)
  if (prefersBatchFirst(convolution)) return batchFirst(convolution, values)
  return shouldUseShifts(convolution)
    ? emitShiftedGradient(convolution, values)
    : batchLast(convolution, values)
}

/** A channel block has 8 or 16 channels, depending on the CPU. */
const MAX_BLOCK = 16

/** With large images, compiler/blocked/ pads other multiples of this channel count to whole blocks. */
const PADDED_MULTIPLE = 4

function isPerChannel({ emitter, group, w, window }: Convolution): boolean {
  const channels = at(w, 0)
  const multiple = emitter.hasLargeImages ? PADDED_MULTIPLE : MAX_BLOCK
  return channels === group && at(w, 1) === 1 && channels % multiple === 0 && window.kernel.length === 2
}

function perChannel(convolution: Convolution, { x, dy }: Values): string {
  const { emitter, window, w, y } = convolution
  const { builder } = emitter
  const [batch = 1, channels = 1, ...windows] = y
  const all = batch * channels
  const data = builder.reshape(x, [1, all, ...convolution.x.slice(2)])
  const kernels = builder.reshape(dy, [all, 1, ...windows])
  const sums = builder.add('Conv', [data, kernels], {
    group: int(all),
    strides: ints(window.dilations),
    dilations: ints(window.strides),
    pads: ints([...window.before, ...trailingPads(convolution)]),
  })
  const each = builder.reshape(cropToKernel(convolution, sums), [batch, ...w])
  return builder.reduceSum(each, [0], false)
}

/** Crops the extra kernel positions that appear when the windows do not cover the whole input. */
function cropToKernel(convolution: Convolution, sums: string): string {
  const { emitter, window, x, y } = convolution
  const { builder } = emitter
  const surplus = window.kernel.map((_, axis) => {
    const extent = at(window.before, axis) + at(x, axis + 2) + at(trailingPads(convolution), axis)
    return extent - getExtent(window, y, axis)
  })
  if (surplus.every((size, axis) => size < at(window.dilations, axis))) return sums
  const bounds = [window.kernel.map(() => 0), window.kernel, [2, 3]]
  return builder.add('Slice', [sums, ...bounds.map((each) => builder.int64(each))])
}

/** In benchmarks, the batch-first strategy is faster if per-sample products are much smaller than the operands. */
function prefersBatchFirst({ group, w, y }: Convolution): boolean {
  const [outputs = 1, inputs = 1] = w
  const taps = elementCount(w.slice(2))
  const windows = elementCount(y.slice(2))
  if (group > 1 || (taps > 1 && inputs >= 8)) return false
  return 3 * taps * inputs * outputs < windows * (taps * inputs + outputs)
}

function batchFirst(convolution: Convolution, { x, dy }: Values): string {
  const { emitter, window, w, y } = convolution
  const { builder } = emitter
  const [outputs = 1, inputs = 1] = w
  const [batch = 1] = y
  const taps = elementCount(window.kernel)
  const windows = elementCount(y.slice(2))
  const spatial = window.kernel.map((_, axis) => axis + 2)
  const padded = padInput(convolution, x, spatial)
  const data = readsLargeImage(convolution)
    ? sliceByPhase(convolution, padded)
    : sliceTaps(convolution, padded, spatial)
  const patches = builder.reshape(concat(builder, data, 1), [batch, taps * inputs, windows])
  const multiplyBy = (turned: string): string =>
    builder.add('MatMul', [builder.reshape(dy, [batch, outputs, windows]), turned])
  const products = readsLargeImage(convolution)
    ? multiplyPatches(convolution, builder.reshape(dy, [batch, outputs, windows]), patches)
    : multiplyBy(builder.add('Transpose', [patches], { perm: ints([0, 2, 1]) }))
  const total = builder.reshape(builder.reduceSum(products, [0], false), [outputs, ...window.kernel, inputs])
  return builder.add('Transpose', [total], {
    perm: ints([0, spatial.length + 1, ...window.kernel.map((_, axis) => axis + 1)]),
  })
}

/** gradient · patchesᵀ for each sample. ONNX Runtime repacks the right operand, which should be the smaller one. */
function multiplyPatches(
  { emitter: { builder }, w }: Convolution,
  gradient: string,
  patches: string,
): string {
  if (elementCount(w.slice(1)) <= 2 * at(w, 0))
    return builder.add('MatMul', [gradient, swapForMatMul(builder, patches)])
  const product = builder.add('MatMul', [patches, swapForMatMul(builder, gradient)])
  return builder.add('Transpose', [product], { perm: ints([0, 2, 1]) })
}

function batchLast(convolution: Convolution, { x, dy }: Values): string {
  const { emitter, window, w, y } = convolution
  const { builder } = emitter
  const [outputs = 1, inputs = 1] = w
  const columns = elementCount(y) / outputs
  const spatial = window.kernel.map((_, axis) => axis + 1)
  const turned = (value: string): string =>
    builder.add('Transpose', [value], { perm: ints([1, ...spatial.map((axis) => axis + 1), 0]) })
  const gradient = toMatrices(convolution, turned(dy), columns)
  const products = sliceTaps(convolution, padInput(convolution, turned(x), spatial), spatial).map((tap) => {
    const product = multiplyTransposed(convolution, gradient, toMatrices(convolution, tap, columns))
    return builder.reshape(product, [outputs, inputs, 1])
  })
  return builder.reshape(concat(builder, products, 2), w)
}

/** Reshapes to a matrix with one row per channel, or to one such matrix per group. */
function toMatrices({ emitter: { builder }, group }: Convolution, value: string, columns: number): string {
  return builder.reshape(value, group === 1 ? [-1, columns] : [group, -1, columns])
}

/** a · bᵀ */
function multiplyTransposed({ emitter: { builder }, group }: Convolution, a: string, b: string): string {
  if (group === 1) return builder.add('Gemm', [a, b], { transB: int(1) })
  return builder.add('MatMul', [a, builder.add('Transpose', [b], { perm: ints([0, 2, 1]) })])
}

/** Adds as much padding as the windows need. `spatial` lists the spatial axes of the data. */
function padInput(convolution: Convolution, data: string, spatial: Shape): string {
  const { emitter, window, x } = convolution
  const { builder } = emitter
  const after = trailingPads(convolution)
  if ([...window.before, ...after].every((size) => size === 0)) return data
  const pads = [window.before, after].flatMap((side) => x.map((_, axis) => side[spatial.indexOf(axis)] ?? 0))
  return builder.add('Pad', [data, builder.int64(pads)])
}

/** Returns the trailing padding that the windows actually reach. */
function trailingPads({ window, x, y }: Convolution): number[] {
  return window.kernel.map((_, axis) => {
    return Math.max(0, getExtent(window, y, axis) - at(x, axis + 2) - at(window.before, axis))
  })
}

/** Returns one strided slice per tap. The slice contains that tap's input from every window. */
function sliceTaps({ emitter: { builder }, window, y }: Convolution, data: string, spatial: Shape): string[] {
  const { kernel, strides, dilations } = window
  if ([...kernel, ...strides].every((size) => size === 1)) return [data]
  const axes = builder.int64(spatial)
  return listPositions(kernel).map((tap) => {
    const starts = tap.map((position, axis) => position * at(dilations, axis))
    const ends = starts.map((start, axis) => start + (at(y, axis + 2) - 1) * at(strides, axis) + 1)
    return builder.add('Slice', [
      data,
      builder.int64(starts),
      builder.int64(ends),
      axes,
      builder.int64(strides),
    ])
  })
}

/** Like sliceTaps, for images. Strides along the last axis are slow, so the taps share one such slice per phase. */
function sliceByPhase({ emitter: { builder }, window, y }: Convolution, data: string): string[] {
  const [down = 1, across = 1] = window.strides
  const phases = Array.from({ length: across }, (_, phase) =>
    across === 1
      ? data
      : slice(builder, data, {
          starts: [phase],
          ends: [Number.MAX_SAFE_INTEGER],
          axes: [3],
          steps: [across],
        }),
  )
  return listPositions(window.kernel).map((tap) => {
    const [row = 0, column = 0] = tap.map((position, axis) => position * at(window.dilations, axis))
    const first = Math.floor(column / across)
    const ends = [row + (at(y, 2) - 1) * down + 1, first + at(y, 3)]
    return slice(builder, phases[column % across] ?? '', {
      starts: [row, first],
      ends,
      axes: [2, 3],
      steps: [down, 1],
    })
  })
}
