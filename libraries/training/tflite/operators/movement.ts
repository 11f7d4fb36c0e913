/*
 * Operators that move data. Sizes that the model computes stay computed: the shapes that the converter stores behind
 * a computed RESHAPE are unreliable, and the compiler folds such arithmetic once it knows the batch size.
 */
import { int } from '../../graph/graph.ts'
import { type Context, text, type Translations } from './context.ts'

const FAR = 2 ** 31 - 1

/** ONNX lists all leading amounts first; TensorFlow has a pair for each axis. */
function splitPairs(pairs: readonly number[]): [number[], number[]] {
  return [pairs.filter((_, index) => index % 2 === 0), pairs.filter((_, index) => index % 2 === 1)]
}

function readPads(c: Context): string {
  return c.list(splitPairs(c.integers(1)).flat())
}

function sliceStrided(c: Context): string {
  if (['ellipsisMask', 'newAxisMask', 'offset'].some((name) => c.option(name) !== 0))
    c.fail('it uses an ellipsis, a new axis or an offset; index every axis, and add axes with Reshape')
  const begins = c.integers(1)
  const ends = c.integers(2)
  const strides = c.integers(3)
  const isSet = (mask: string, axis: number): boolean => ((c.option(mask) >> axis) & 1) === 1
  const ranges = strides.map((step, axis) => {
    const [first, last] = step > 0 ? [0, FAR] : [FAR, -FAR]
    const start = isSet('beginMask', axis) ? first : (begins[axis] ?? 0)
    if (isSet('shrinkMask', axis)) return { axis, start, end: start === -1 ? FAR : start + 1, step: 1 }
    return { axis, start, end: isSet('endMask', axis) ? last : (ends[axis] ?? 0), step }
  })
  const cut = ranges.filter(({ start, end, step }) => start !== 0 || end !== FAR || step !== 1)
  const lists = (['start', 'end', 'axis', 'step'] as const).map((key) => cut.map((range) => range[key]))
  const sliced =
    cut.length > 0 ? c.add('Slice', [c.input(0), ...lists.map((list) => c.list(list))]) : c.input(0)
  const removed = [...strides.keys()].filter((axis) => isSet('shrinkMask', axis))
  return removed.length > 0 ? c.add('Squeeze', [sliced, c.list(removed)]) : sliced
}

function slice(c: Context): string {
  const starts = c.indices(1)
  const sizes = c.indices(2)
  const toEnd = c.add('Less', [sizes, c.list([0])])
  return c.add('Slice', [
    c.input(0),
    starts,
    c.add('Where', [toEnd, c.list([FAR]), c.add('Add', [starts, sizes])]),
  ])
}

function splitEvenly(c: Context, value: string, axis: number): string[] {
  return c.addForEachOutput('Split', [value], {
    axis: int(axis),
    num_outputs: int(c.operator.outputs.length),
  })
}

function splitBySizes(c: Context): string[] {
  const [axis = 0] = c.integers(2)
  const given = c.integers(1)
  const rest = (c.tensor(0).shape.at(axis) ?? -1) - given.reduce((sum, size) => sum + Math.max(0, size), 0)
  const sizes = given.map((size) => (size < 0 ? rest : size))
  if (sizes.some((size) => size < 0)) c.fail("it splits an axis of unknown size; give every part's size")
  return c.addForEachOutput('Split', [c.input(0), c.list(sizes)], { axis: int(axis) })
}

/** The converter wraps a dilated convolution in these two operators if the batch size is dynamic. */
function readBlocks(c: Context): { blocks: number[]; rank: number; leading: number[]; trailing: number[] } {
  const blocks = c.integers(1)
  const rank = c.tensor(0).shape.length
  const [leading, trailing] = splitPairs(c.integers(2))
  if (rank !== blocks.length + 2 || trailing.length !== blocks.length || blocks.some((size) => size < 1))
    c.fail('expected a block size and two amounts for each axis between batch and channels')
  return { blocks, rank, leading, trailing }
}

function spaceToBatch(c: Context): string {
  const { blocks, rank, leading, trailing } = readBlocks(c)
  const padded = c.add('Pad', [c.input(0), c.list([0, ...leading, 0, 0, ...trailing, 0])])
  const outer = blocks.map((size, axis) =>
    c.add('Div', [c.sizes(padded, axis + 1, axis + 2), c.list([size])]),
  )
  const batch = c.list([-1])
  const channels = c.sizes(padded, rank - 1, rank)
  const pairs = outer.flatMap((size, axis) => [size, c.list(blocks.slice(axis, axis + 1))])
  const split = c.add('Reshape', [padded, c.join([batch, ...pairs, channels])])
  const order = [...blocks.map((_, axis) => 2 * axis + 2), 0, ...blocks.map((_, axis) => 2 * axis + 1)]
  return c.add('Reshape', [c.transpose(split, [...order, order.length]), c.join([batch, ...outer, channels])])
}

function batchToSpace(c: Context): string {
  const { blocks, rank, leading, trailing } = readBlocks(c)
  const value = c.input(0)
  const count = blocks.length
  const split = c.add('Reshape', [value, c.join([c.list([...blocks, -1]), c.sizes(value, 1, rank)])])
  const order = [count, ...blocks.flatMap((_, axis) => [count + 1 + axis, axis]), 2 * count + 1]
  const sizes = c.add('Mul', [c.sizes(value, 1, rank), c.list([...blocks, 1])])
  const whole = c.add('Reshape', [c.transpose(split, order), c.join([c.list([-1]), sizes])])
  const ends = trailing.map((amount) => (amount === 0 ? FAR : -amount))
  return c.add('Slice', [whole, c.list(leading), c.list(ends), c.list(blocks.map((_, axis) => axis + 1))])
}

export const movement: Translations = {
  SHAPE: (c) => c.cast(c.add('Shape', [c.input(0)]), c.output.type),
  RESHAPE: (c) => {
    const hasInput = c.operator.inputs[1]?.shape.length === 1
    return c.add('Reshape', [c.input(0), hasInput ? c.indices(1) : c.list(c.listOption('shape'))])
  },
  EXPAND_DIMS: (c) => c.add('Unsqueeze', [c.input(0), c.list(c.integers(1))]),
  SQUEEZE: (c) => {
    const axes = c.listOption('axes')
    return c.add('Squeeze', [c.input(0), ...(axes.length > 0 ? [c.list(axes)] : [])])
  },
  TRANSPOSE: (c) => {
    const rank = c.tensor(0).shape.length
    const order = c.integers(1).map((axis) => (axis < 0 ? axis + rank : axis))
    return c.transpose(c.input(0), order)
  },
  CONCATENATION: (c) => c.add('Concat', c.inputs(), { axis: int(c.option('axis')) }),
  PACK: (c) => {
    const axis = c.list([c.option('axis')])
    const parts = c.inputs().map((value) => c.add('Unsqueeze', [value, axis]))
    return c.add('Concat', parts, { axis: int(c.option('axis')) })
  },
  UNPACK: (c) => {
    const axis = c.list([c.option('axis')])
    return splitEvenly(c, c.input(0), c.option('axis')).map((part) => c.add('Squeeze', [part, axis]))
  },
  SPLIT: (c) => splitEvenly(c, c.input(1), c.integers(0)[0] ?? 0),
  SPLIT_V: splitBySizes,
  STRIDED_SLICE: sliceStrided,
  SLICE: slice,
  GATHER: (c) =>
    c.option('batchDims') === 0
      ? c.add('Gather', c.inputs(), { axis: int(c.option('axis')) })
      : c.fail('batch_dims is not supported; export the model to ONNX'),
  EMBEDDING_LOOKUP: (c) => c.add('Gather', [c.input(1), c.input(0)]),
  PAD: (c) => c.add('Pad', [c.input(0), readPads(c)]),
  PADV2: (c) => c.add('Pad', [c.input(0), readPads(c), c.input(2)]),
  MIRROR_PAD: (c) =>
    c.option('mode') === 0
      ? c.add('Pad', [c.input(0), readPads(c)], { mode: text('reflect') })
      : c.fail('symmetric padding is not supported; use reflect'),
  TILE: (c) => c.add('Tile', [c.input(0), c.indices(1)]),
  FILL: (c) => c.add('Expand', [c.input(1), c.indices(0)]),
  BROADCAST_TO: (c) => c.add('Expand', [c.input(0), c.indices(1)]),
  ZEROS_LIKE: (c) => c.add('Expand', [c.cast(c.scalar(0), c.output.type), c.add('Shape', [c.input(0)])]),
  RANGE: (c) => c.add('Range', c.inputs()),
  SPACE_TO_BATCH_ND: spaceToBatch,
  BATCH_TO_SPACE_ND: batchToSpace,
}
