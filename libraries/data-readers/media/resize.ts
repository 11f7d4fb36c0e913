/*
 * Resizes to the same bytes as Pillow 13: one pass for each axis, each rounded to whole values. 8-bit images use
 * weights in 22-bit fixed point. Only the pixels that the crop keeps are computed.
 *
 * The first pass runs along lines, which are usually rows. The second runs across them.
 */
import type { ImageDescription } from '#training/data/media.ts'
import type { Pixels } from './pixels.ts'
import { type Axes, computeTaps, type Taps } from './resize-axis.ts'

const BITS = 22
const HALF = 1 << (BITS - 1)

/** Channel c of pixel p of line l is at `data[c * channelStep + p * pixelStep + l * lineStep]`. */
interface Grid<Data = Uint8Array | Uint16Array> {
  readonly data: Data
  readonly channels: number
  readonly channelStep: number
  readonly pixelStep: number
  readonly lineStep: number
}

/** Returns the image's channels in its layout. A grayscale source fills all of them. */
export function resize(pixels: Pixels, axes: Axes, image: ImageDescription): Uint8Array | Uint16Array {
  const { rows, columns } = axes
  const isTransposed = isVerticalFirst(axes)
  const along = computeTaps(isTransposed ? rows : columns, image.interpolation)
  const across = computeTaps(isTransposed ? columns : rows, image.interpolation)
  const source = toGrid(pixels, 'ChannelsLast', isTransposed)
  const size = { height: rows.count, width: columns.count, channels: image.channels }
  const length = rows.count * columns.count * image.channels
  const toTarget = <Data>(data: Data): Grid<Data> => toGrid({ ...size, data }, image.layout, isTransposed)
  if (source.data instanceof Uint16Array) {
    const target = toTarget(new Uint16Array(length))
    resizeChannels(source, along, across, target)
    return target.data
  }
  const target = toTarget(new Uint8Array(length))
  if (source.channels === 1) {
    resizeChannels(source, toRounded(along), toRounded(across), target)
  } else {
    const packed = resizeAlong({ ...source, data: source.data }, toFixedPoint(along), findLines(across))
    resizeAcross(packed, along.starts.length, toFixedPoint(across), target)
  }
  return target.data
}

/** The order changes the rounding. Pillow starts with the height if that shrinks by twice as many pixels as the width. */
function isVerticalFirst({ rows, columns }: Axes): boolean {
  return rows.source - rows.resized > Math.max(2 * (columns.source - columns.resized), 0)
}

function toGrid<Data>(
  { data, height, width, channels }: Pixels<Data>,
  layout: ImageDescription['layout'],
  isTransposed: boolean,
): Grid<Data> {
  const [channelStep, step] = layout === 'ChannelsFirst' ? [height * width, 1] : [1, channels]
  const [pixelStep, lineStep] = isTransposed ? [width * step, step] : [step, width * step]
  return { data, channels, channelStep, pixelStep, lineStep }
}

function toFixedPoint(taps: Taps): Taps<Int32Array> {
  const weights = new Int32Array(taps.weights.length)
  for (let index = 0; index < weights.length; index++) {
    const weight = taps.weights[index] ?? 0
    weights[index] = weight * (1 << BITS) + (weight < 0 ? -0.5 : 0.5)
  }
  return { ...taps, weights }
}

/** Sums with these weights are exact in float64, so they round as those in fixed point do. */
function toRounded(taps: Taps): Taps {
  return {
    ...taps,
    weights: Float64Array.from(toFixedPoint(taps).weights).map((weight) => weight / (1 << BITS)),
  }
}

interface Lines {
  readonly first: number
  readonly end: number
}

/** The source lines that the second pass reads. */
function findLines({ starts, lengths }: Taps): Lines {
  return { first: starts[0] ?? 0, end: (starts.at(-1) ?? 0) + (lengths.at(-1) ?? 0) }
}

function toByte(sum: number): number {
  const value = sum >> BITS
  if (value >>> 8 === 0) return value
  return value < 0 ? 0 : 255
}

/** The first pass for 8-bit RGB. Packs each pixel into a word, so that the second needs a third of the loads. */
function resizeAlong(source: Grid<Uint8Array>, taps: Taps<Int32Array>, { first, end }: Lines): Int32Array {
  const count = taps.starts.length
  const packed = new Int32Array((end - first) * count)
  for (let line = first; line < end; line++)
    packLine(source, line, taps, packed.subarray((line - first) * count))
  return packed
}

function packLine(source: Grid<Uint8Array>, line: number, taps: Taps<Int32Array>, into: Int32Array): void {
  const { data, pixelStep, lineStep } = source
  const { starts, lengths, weights, stride } = taps
  for (let index = 0; index < starts.length; index++) {
    let red = HALF
    let green = HALF
    let blue = HALF
    let at = line * lineStep + (starts[index] ?? 0) * pixelStep
    const end = index * stride + (lengths[index] ?? 0)
    for (let tap = index * stride; tap < end; tap++, at += pixelStep) {
      const weight = weights[tap] ?? 0
      red = (red + Math.imul(data[at] ?? 0, weight)) | 0
      green = (green + Math.imul(data[at + 1] ?? 0, weight)) | 0
      blue = (blue + Math.imul(data[at + 2] ?? 0, weight)) | 0
    }
    into[index] = toByte(red) | (toByte(green) << 8) | (toByte(blue) << 16)
  }
}

/** The second pass for 8-bit RGB. Each line of `packed` has `count` pixels. */
function resizeAcross(
  packed: Int32Array,
  count: number,
  taps: Taps<Int32Array>,
  target: Grid<Uint8Array>,
): void {
  const { starts, lengths, weights, stride } = taps
  const { data, channelStep, pixelStep, lineStep } = target
  const first = starts[0] ?? 0
  for (let line = 0; line < starts.length; line++) {
    const from = ((starts[line] ?? 0) - first) * count
    const end = line * stride + (lengths[line] ?? 0)
    for (let index = 0, to = line * lineStep; index < count; index++, to += pixelStep) {
      let red = HALF
      let green = HALF
      let blue = HALF
      for (let tap = line * stride, at = from + index; tap < end; tap++, at += count) {
        const weight = weights[tap] ?? 0
        const pixel = packed[at] ?? 0
        red = (red + Math.imul(pixel & 255, weight)) | 0
        green = (green + Math.imul((pixel >> 8) & 255, weight)) | 0
        blue = (blue + Math.imul(pixel >> 16, weight)) | 0
      }
      data[to] = toByte(red)
      data[to + channelStep] = toByte(green)
      data[to + 2 * channelStep] = toByte(blue)
    }
  }
}

/** Element i is at `data[offset + i * step]`. */
interface Line {
  readonly data: Uint8Array | Uint16Array
  readonly offset: number
  readonly step: number
}

/** Resizes grayscale and 16-bit images, one channel at a time. */
function resizeChannels(source: Grid, along: Taps, across: Taps, target: Grid): void {
  const { first, end } = findLines(across)
  const count = along.starts.length
  const max = source.data instanceof Uint16Array ? 65535 : 255
  const between = new Uint16Array((end - first) * count)
  for (let channel = 0; channel < target.channels; channel++) {
    for (let line = first; line < end && channel < source.channels; line++) {
      const from = { data: source.data, offset: line * source.lineStep + channel, step: source.pixelStep }
      resizeLine(from, { data: between, offset: (line - first) * count, step: 1 }, along, max)
    }
    for (let index = 0; index < count; index++) {
      const offset = channel * target.channelStep + index * target.pixelStep
      const to = { data: target.data, offset, step: target.lineStep }
      resizeLine({ data: between, offset: index - first * count, step: count }, to, across, max)
    }
  }
}

function resizeLine({ data, offset, step }: Line, to: Line, taps: Taps, max: number): void {
  const { starts, lengths, weights, stride } = taps
  for (let index = 0; index < starts.length; index++) {
    let sum = 0
    let at = offset + (starts[index] ?? 0) * step
    const end = index * stride + (lengths[index] ?? 0)
    for (let tap = index * stride; tap < end; tap++, at += step) sum += (data[at] ?? 0) * (weights[tap] ?? 0)
    to.data[to.offset + index * to.step] = Math.min(Math.max(sum + 0.5, 0), max)
  }
}
