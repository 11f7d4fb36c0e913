/*
 * Products, convolutions and pooling. Values keep TensorFlow's channels-last layout between operators, and
 * weights keep theirs behind a Transpose, so that a trained initializer has the bytes that the .tflite file needs.
 */
import { type Attributes, int, ints } from '../../graph/graph.ts'
import {
  type Context,
  text,
  TO_CHANNELS_FIRST,
  TO_CHANNELS_LAST,
  type Translate,
  type Translations,
} from './context.ts'

const LAST_AXIS_FIRST = [3, 0, 1, 2]
const SAME_PADDING = 0

function readImage(c: Context, index: number): string {
  return c.transpose(c.input(index), TO_CHANNELS_FIRST)
}

/** Returns an option for height and width. */
function readPair(c: Context, option: string): number[] {
  const pair = [c.option(`${option}H`), c.option(`${option}W`)]
  return pair.every((value) => value > 0) ? pair : c.fail(`its ${option} is [${pair.join(', ')}]`)
}

function readFilterShape(c: Context, rank: number): readonly number[] {
  const { shape } = c.tensor(1)
  if (shape.length === rank && shape.every((size) => size > 0)) return shape
  return c.fail(`its weights have shape [${shape.join(', ')}]; expected ${rank} fixed sizes`)
}

function describeWindow(
  c: Context,
  kernel: readonly number[],
  dilations: readonly number[] = [1, 1],
): Attributes {
  const strides = readPair(c, 'stride')
  const window = { kernel_shape: ints(kernel), strides: ints(strides) }
  if (c.option('padding') !== SAME_PADDING) return window
  const sizes = c.tensor(0).shape.slice(1, 3)
  const extents = kernel.map((size, axis) => (size - 1) * (dilations[axis] ?? 1) + 1)
  const totals = strides.map((stride, axis) => {
    const extent = extents[axis] ?? 1
    const size = stride === 1 || extent === 1 ? 1 : (sizes[axis] ?? -1)
    return size < 0 ? NaN : Math.max(0, extent - (size % stride || stride))
  })
  if (totals.some(Number.isNaN)) {
    // ONNX Runtime would let the padding become negative, which shifts the image.
    if (strides.some((stride, axis) => stride > (extents[axis] ?? 1)))
      c.fail(`its stride exceeds its window; give the model's input fixed sizes, or use padding="valid"`)
    return { ...window, auto_pad: text('SAME_UPPER') }
  }
  const begins = totals.map((total) => Math.floor(total / 2))
  return { ...window, pads: ints([...begins, ...totals.map((total) => Math.ceil(total / 2))]) }
}

function convolve(c: Context, order: readonly number[], groups: number): string {
  if (!Number.isInteger(groups) || groups < 1) c.fail('its input channels do not fit its weights')
  const dilations = readPair(c, 'dilation')
  const window = describeWindow(c, readFilterShape(c, 4).slice(1, 3), dilations)
  const inputs = [readImage(c, 0), c.transpose(c.input(1), order), ...c.optional(2)]
  const attributes = { ...window, dilations: ints(dilations), group: int(groups) }
  return c.transpose(c.add('Conv', inputs, attributes), TO_CHANNELS_LAST)
}

function getChannels(c: Context): number | undefined {
  const channels = c.tensor(0).shape[3] ?? -1
  return channels < 0 ? undefined : channels
}

/** Returns the padding of one axis. A negative `end` extends the output. */
function padTransposed(
  c: Context,
  axis: number,
  kernel: number,
  stride: number,
): { begin: number; end: number } {
  const isSame = c.option('padding') === SAME_PADDING
  const from = c.tensor(2).shape[axis] ?? -1
  const to = c.output.shape[axis] ?? -1
  const usual = isSame ? stride : Math.max(kernel, stride)
  // What the last input position adds to the output's size. Keras's output_padding changes it.
  const last = from > 0 && to > 0 ? to - (from - 1) * stride : usual
  const begin = isSame ? Math.floor(Math.max(0, kernel - (last % stride || stride)) / 2) : 0
  return { begin, end: kernel - last - begin }
}

function convolveTransposed(c: Context): string {
  const kernel = readFilterShape(c, 4).slice(1, 3)
  const strides = readPair(c, 'stride')
  const pads = kernel.map((size, axis) => padTransposed(c, axis + 1, size, strides[axis] ?? 1))
  const inputs = [readImage(c, 2), c.transpose(c.input(1), LAST_AXIS_FIRST), ...c.optional(3)]
  const result = c.add('ConvTranspose', inputs, {
    kernel_shape: ints(kernel),
    strides: ints(strides),
    pads: ints([...pads.map(({ begin }) => begin), ...pads.map(({ end }) => Math.max(0, end))]),
    output_padding: ints(pads.map(({ end }) => Math.max(0, -end))),
  })
  const image = c.transpose(result, TO_CHANNELS_LAST)
  const isKnown = [c.tensor(2), c.output].every(({ shape }) => !shape.slice(1).includes(-1))
  // Fails at run time if the usual size is not the one that the model asks for.
  return isKnown ? image : c.add('Reshape', [image, c.indices(0)])
}

function connectFully(c: Context): string {
  if (c.option('weightsFormat') !== 0) c.fail('its weights are shuffled; convert without optimizations')
  const [, width = 0] = readFilterShape(c, 2)
  const { shape } = c.tensor(0)
  if (c.option('keepDims') && shape.length !== 2) {
    const product = c.add('MatMul', [c.input(0), c.transpose(c.input(1), [1, 0])])
    return c.operator.inputs[2] ? c.add('Add', [product, c.input(2)]) : product
  }
  const isMatrix = shape.length === 2 && shape[1] === width
  const rows = isMatrix ? c.input(0) : c.add('Reshape', [c.input(0), c.list([-1, width])])
  return c.add('Gemm', [rows, c.input(1), ...c.optional(2)], { transB: int(1) })
}

function readMatrices(c: Context, index: number, option: string): string {
  if (!c.option(option)) return c.input(index)
  const axes = [...c.tensor(index).shape.keys()]
  return c.transpose(c.input(index), [...axes.slice(0, -2), ...axes.slice(-2).reverse()])
}

const pool =
  (op: string): Translate =>
  (c) =>
    c.transpose(c.add(op, [readImage(c, 0)], describeWindow(c, readPair(c, 'filter'))), TO_CHANNELS_LAST)

export const layers: Translations = {
  CONV_2D: (c) => {
    const perGroup = readFilterShape(c, 4)[3] ?? 1
    return convolve(c, TO_CHANNELS_FIRST, (getChannels(c) ?? perGroup) / perGroup)
  },
  DEPTHWISE_CONV_2D: (c) =>
    convolve(c, LAST_AXIS_FIRST, getChannels(c) ?? (readFilterShape(c, 4)[3] ?? 1) / c.option('multiplier')),
  TRANSPOSE_CONV: convolveTransposed,
  FULLY_CONNECTED: connectFully,
  BATCH_MATMUL: (c) => c.add('MatMul', [readMatrices(c, 0, 'adjointX'), readMatrices(c, 1, 'adjointY')]),
  MAX_POOL_2D: pool('MaxPool'),
  AVERAGE_POOL_2D: pool('AveragePool'),
}
