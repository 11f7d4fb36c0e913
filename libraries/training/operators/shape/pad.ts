/* In constant mode, Pad's gradient is dy without the padding. In other modes, dy is summed over the copies. */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { int64Tensor, type Node, getString } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { readConstantInts } from '../common/constant-inputs.ts'
import { emitAsIs, type Emitter, input, type Operator, output, positiveAxis } from '../common/operator.ts'
import { scatterRows } from '../common/zeros.ts'

const pad: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    const { builder, shape } = emitter
    const x = shape(input(node, 0))
    const y = shape(output(node))
    const before = padsBefore(node, emitter, x.length)
    const mode = getString(node, 'mode', 'constant')
    const padding = { mode, x, y, before }
    return (dy) => [
      () => (mode === 'constant' ? unpad(builder, dy, padding) : sumCopies(builder, dy, padding)),
    ]
  },
}

interface Padding {
  mode: string
  x: Shape
  y: Shape
  before: readonly number[]
}

/** Returns the leading padding of each axis. Negative values crop. */
function padsBefore(node: Node, emitter: Emitter, rank: number): number[] {
  const pads = readConstantInts(node, 1, { emitter, what: 'pads' }) ?? []
  const axes =
    readConstantInts(node, 3, { emitter, what: 'axes' }) ?? Array.from({ length: rank }, (_, axis) => axis)
  const before = Array<number>(rank).fill(0)
  for (const [index, axis] of axes.entries()) before[positiveAxis(axis, rank)] = pads[index] ?? 0
  return before
}

/** Inverts the padding: added regions are cropped, and cropped regions are filled with zeros. */
function unpad(builder: GraphBuilder, dy: string, { x, y, before }: Padding): string {
  const after = x.map((size, axis) => (y[axis] ?? 0) - size - (before[axis] ?? 0))
  const pads = [...before, ...after].map((size) => (size === 0 ? 0 : -size))
  return builder.add('Pad', [dy, builder.int64(pads)])
}

/** Sums the gradients of each element's copies, one axis at a time. */
function sumCopies(builder: GraphBuilder, dy: string, { mode, x, y, before }: Padding): string {
  let value = dy
  let shape = y
  for (const [axis, size] of x.entries()) {
    if (before[axis] === 0 && y[axis] === size) continue
    const sources = sourcePositions(mode, { size, count: y[axis] ?? 0, before: before[axis] ?? 0 })
    const outer = elementCount(shape.slice(0, axis))
    const inner = elementCount(shape.slice(axis + 1))
    const flat = [outer, sources.length, inner] as const
    const rows = builder.reshape(value, flat)
    const indices = builder.constant(int64Tensor(sources))
    const sums = scatterRows(builder, { name: rows, shape: flat }, { name: indices, perBatch: false }, size)
    shape = shape.with(axis, size)
    value = builder.reshape(sums, shape)
  }
  return value
}

interface Line {
  size: number
  count: number
  before: number
}

/** Maps each output position to the input position that it copies. */
function sourcePositions(mode: string, { size, count, before }: Line): number[] {
  const period = mode === 'wrap' ? size : 2 * (size - 1)
  return Array.from({ length: count }, (_, position) => {
    const at = position - before
    if (mode === 'edge') return Math.min(Math.max(at, 0), size - 1)
    if (period === 0) return 0
    const wrapped = ((at % period) + period) % period
    return wrapped < size ? wrapped : period - wrapped
  })
}

export const pads: Record<string, Operator> = { Pad: pad }
