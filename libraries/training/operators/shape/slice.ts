/* Slice (with any step size) and Split. Their gradient is dy at the selected positions and zero elsewhere. */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { int, getInt, type Node } from '../../graph/graph.ts'
import { readConstantInts } from '../common/constant-inputs.ts'
import { emitAsIs, type Emitter, input, type Operator, output, positiveAxis } from '../common/operator.ts'
import { zerosLike } from '../common/zeros.ts'

/** The elements first, first + step, … along one axis. `step` is positive; `reversed` marks a negative step. */
interface AxisSlice {
  axis: number
  first: number
  step: number
  count: number
  reversed: boolean
}

const slice: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    const { builder, shape } = emitter
    const x = shape(input(node, 0))
    const y = shape(output(node))
    const taken = resolveSlices(node, emitter, { x, y })
    return (dy) => [() => emitSliceGradient(builder, dy, { taken, from: y, to: x })]
  },
}

function resolveSlices(node: Node, emitter: Emitter, { x, y }: { x: Shape; y: Shape }): AxisSlice[] {
  const numbers = (index: number, what: string): number[] | undefined =>
    readConstantInts(node, index, { emitter, what })
  const starts = numbers(1, 'starts') ?? []
  numbers(2, 'ends')
  const axes = numbers(3, 'axes') ?? starts.map((_, axis) => axis)
  const steps = numbers(4, 'steps') ?? starts.map(() => 1)
  return axes.map((given, index) => {
    const axis = positiveAxis(given, x.length)
    const size = x[axis] ?? 0
    const count = y[axis] ?? 0
    const step = steps[index] ?? 1
    const start = clampedStart(starts[index] ?? 0, size, step)
    const reversed = step < 0
    const first = reversed ? start + (count - 1) * step : start
    return { axis, first, step: Math.abs(step), count, reversed }
  })
}

function clampedStart(start: number, size: number, step: number): number {
  const counted = start < 0 ? start + size : start
  return Math.min(Math.max(counted, 0), step < 0 ? size - 1 : size)
}

function emitSliceGradient(
  builder: GraphBuilder,
  dy: string,
  { taken, from, to }: { taken: readonly AxisSlice[]; from: Shape; to: Shape },
): string {
  const reversed = taken.filter(({ reversed }) => reversed).map(({ axis }) => axis)
  const ordered = reversed.length === 0 ? dy : reverseAxes(builder, dy, reversed)
  const { value, shape } = insertZeros(builder, ordered, { taken, shape: from })
  const before = to.map((_, axis) => taken.find((other) => other.axis === axis)?.first ?? 0)
  const after = to.map((size, axis) => size - (before[axis] ?? 0) - (shape[axis] ?? 0))
  const pads = [...before, ...after]
  return pads.every((size) => size === 0) ? value : builder.add('Pad', [value, builder.int64(pads)])
}

function reverseAxes(builder: GraphBuilder, value: string, axes: readonly number[]): string {
  const every = (number: number): string => builder.int64(axes.map(() => number))
  const from = every(-1)
  const to = every(-Number.MAX_SAFE_INTEGER)
  return builder.add('Slice', [value, from, to, builder.int64(axes), every(-1)])
}

/** Inserts step - 1 zeros between elements. */
function insertZeros(
  builder: GraphBuilder,
  value: string,
  { taken, shape }: { taken: readonly AxisSlice[]; shape: Shape },
): { value: string; shape: Shape } {
  const stepped = taken.filter(({ step, count }) => step > 1 && count > 1)
  return stepped.reduce(
    (now, { axis, step, count }) => {
      const alone = [...now.shape.slice(0, axis + 1), 1, ...now.shape.slice(axis + 1)]
      const pads = [...alone.map(() => 0), ...alone.map((_, index) => (index === axis + 1 ? step - 1 : 0))]
      const padded = builder.add('Pad', [builder.reshape(now.value, alone), builder.int64(pads)])
      const long = builder.reshape(padded, now.shape.with(axis, count * step))
      const covered = (count - 1) * step + 1
      const bounds = [0, covered, axis].map((number) => builder.int64([number]))
      return { value: builder.add('Slice', [long, ...bounds]), shape: now.shape.with(axis, covered) }
    },
    { value, shape },
  )
}

const split: Operator = {
  outputs: Infinity,
  emit: (node, emitter) => {
    const { builder, shape } = emitter
    const x = shape(input(node, 0))
    const axis = positiveAxis(getInt(node, 'axis', 0), x.length)
    const sizes = getSplitSizes(node, emitter, x[axis] ?? 0)
    const outputs = node.outputs.map((name) => (name === '' ? builder.fresh('part') : name))
    const attributes = { axis: int(axis) }
    builder.append({ ...node, inputs: [input(node, 0), builder.int64(sizes)], outputs, attributes })
    return {
      ofOutputs: (dys) => [
        () => {
          const parts = sizes.map((size, index) => dys[index] ?? zerosLike(builder, x.with(axis, size)))
          return builder.add('Concat', parts, attributes)
        },
      ],
    }
  },
}

/** Returns the node's own sizes, if any. Otherwise the parts are equal, except that the last may be smaller. */
function getSplitSizes(node: Node, emitter: Emitter, size: number): number[] {
  const given = readConstantInts(node, 1, { emitter, what: 'sizes' })
  if (given) return given
  const part = Math.ceil(size / node.outputs.length)
  return node.outputs.map((_, index) => Math.min(part, size - index * part))
}

export const slices: Record<string, Operator> = { Slice: slice, Split: split }
