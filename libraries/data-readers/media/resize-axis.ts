// Which source pixels make each pixel of a record, along one axis. The arithmetic is that of torchvision and Pillow.
import type { ImageDescription } from '#training/data/media.ts'
import type { Size } from './preprocessor.ts'

/** Scales `source` pixels to `resized`, and keeps `count` from `first`. Positions beyond the image repeat its edge. */
export interface Axis {
  readonly source: number
  readonly resized: number
  readonly first: number
  readonly count: number
}

export interface Axes {
  readonly rows: Axis
  readonly columns: Axis
}

/** `Resize` and `CenterCrop`, with `margin` more pixels on every side. */
export function planAxes(source: Size, image: ImageDescription, margin: number): Axes {
  const shorter = Math.min(source.height, source.width)
  const plan = (side: keyof Size): Axis => {
    const resized =
      image.resize === undefined ? image[side] : Math.trunc((image.resize * source[side]) / shorter)
    const first = roundHalfToEven((resized - image[side]) / 2) - margin
    return { source: source[side], resized, first, count: image[side] + 2 * margin }
  }
  return { rows: plan('height'), columns: plan('width') }
}

function roundHalfToEven(value: number): number {
  return Number.isInteger(value) ? value : 2 * Math.round(value / 2)
}

const clampPosition = ({ first, resized }: Axis, index: number): number =>
  Math.min(Math.max(first + index, 0), resized - 1)

/** Pixel i is the sum of `lengths[i]` source pixels from `starts[i]`, with the weights from `i * stride`. */
export interface Taps<Weights = Float64Array> {
  readonly starts: Int32Array
  readonly lengths: Int32Array
  readonly weights: Weights
  readonly stride: number
}

const FILTERS = {
  Bilinear: { support: 1, weigh: (x: number) => Math.max(1 - x, 0) },
  Bicubic: {
    support: 2,
    weigh: (x: number) => {
      if (x < 1) return (1.5 * x - 2.5) * x * x + 1
      return x < 2 ? (((x - 5) * x + 8) * x - 4) * -0.5 : 0
    },
  },
}

/** The filter widens with the scale, which prevents aliasing. */
export function computeTaps(axis: Axis, interpolation: ImageDescription['interpolation']): Taps {
  const { support, weigh } = FILTERS[interpolation]
  const scale = axis.source / axis.resized
  const widening = Math.max(scale, 1)
  const reach = support * widening
  const step = 1 / widening
  const stride = 2 * Math.ceil(reach) + 1
  const starts = new Int32Array(axis.count)
  const lengths = new Int32Array(axis.count)
  const weights = new Float64Array(axis.count * stride)
  for (let index = 0; index < axis.count; index++) {
    const center = (clampPosition(axis, index) + 0.5) * scale
    const start = Math.max(Math.trunc(center - reach + 0.5), 0)
    const length = Math.min(Math.trunc(center + reach + 0.5), axis.source) - start
    const offset = index * stride
    let sum = 0
    for (let tap = 0; tap < length; tap++)
      sum += weights[offset + tap] = weigh(Math.abs((tap + start - center + 0.5) * step))
    for (let tap = offset; tap < offset + length; tap++) weights[tap] = (weights[tap] ?? 0) / sum
    starts[index] = start
    lengths[index] = length
  }
  return { starts, lengths, weights, stride }
}

/** Bounds the time for an image that is thousands of times as long as it is wide. */
const MAX_ACCUMULATED = 65_536

/** The nearest source pixel of each position. Pillow accumulates the step, and its rounding errors decide ties. */
export function findNearest(axis: Axis): Int32Array {
  const scale = axis.source / axis.resized
  let position = Math.max(axis.first - MAX_ACCUMULATED, 0)
  let center = (position + 0.5) * scale
  return Int32Array.from({ length: axis.count }, (_, index) => {
    for (const wanted = clampPosition(axis, index); position < wanted; position++) center += scale
    return Math.min(Math.trunc(center), axis.source - 1)
  })
}
