/* Resizes channels-last images. */
import { int } from '../../graph/graph.ts'
import { type Context, text, TO_CHANNELS_FIRST, TO_CHANNELS_LAST, type Translations } from './context.ts'

const IMAGE_AXES = [1, 2]

function resize(c: Context, mode: 'linear' | 'nearest'): string {
  const plain = c.option('halfPixel') ? 'half_pixel' : 'asymmetric'
  const image = c.transpose(c.input(0), TO_CHANNELS_FIRST)
  const result = c.add('Resize', [image, '', '', c.join([c.sizes(image, 0, 2), c.indices(1)])], {
    mode: text(mode),
    coordinate_transformation_mode: text(c.option('alignCorners') ? 'align_corners' : plain),
    ...(mode === 'nearest' && { nearest_mode: text('round_prefer_ceil') }),
  })
  return c.transpose(result, TO_CHANNELS_LAST)
}

/** No output pixel then lies exactly between two input pixels. */
function repeatsPixels(c: Context): boolean {
  const isMultiple = (axis: number): boolean => {
    const from = c.tensor(0).shape[axis] ?? -1
    const to = c.output.shape[axis] ?? -1
    return from > 0 && to > 0 && to % from === 0
  }
  return c.option('halfPixel') !== 0 && c.option('alignCorners') === 0 && IMAGE_AXES.every(isMultiple)
}

/** Resize breaks ties between two pixels differently, so this repeats TensorFlow Lite's float32 arithmetic. */
function selectNearest(c: Context, image: string, axis: number): string {
  const zero = c.scalar(0)
  const one = c.scalar(1)
  const half = c.scalar(0.5)
  const toFloat = (size: string): string => c.cast(c.add('Squeeze', [size, c.list([0])]), 'float32')
  const from = toFloat(c.sizes(c.input(0), axis, axis + 1))
  const to = toFloat(c.add('Gather', [c.indices(1), c.list([axis - 1])]))
  const last = c.add('Sub', [from, one])
  const steps = c.add('Range', [zero, to, one])
  const centers = c.option('halfPixel') ? c.add('Add', [steps, half]) : steps
  const scale = (a: string, b: string): string => c.add('Mul', [centers, c.add('Div', [a, b])])
  const positions = c.option('alignCorners')
    ? c.add('Add', [scale(last, c.add('Max', [c.add('Sub', [to, one]), one])), half])
    : scale(from, to)
  // The positions are not negative, so the cast rounds down.
  const indices = c.cast(c.add('Min', [positions, last]), 'int64')
  return c.add('Gather', [image, indices], { axis: int(axis) })
}

export const resizing: Translations = {
  RESIZE_BILINEAR: (c) => resize(c, 'linear'),
  RESIZE_NEAREST_NEIGHBOR: (c) =>
    repeatsPixels(c)
      ? resize(c, 'nearest')
      : IMAGE_AXES.reduce((image, axis) => selectNearest(c, image, axis), c.input(0)),
}
