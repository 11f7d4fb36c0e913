// Turns an image record into a model input. The result depends only on the record and the draw.
import type { Augmentation, ImageDescription } from '#training/data/media.ts'
import { Random } from '#training/random.ts'
import type { Values } from './preprocessor.ts'

type Shape = Pick<ImageDescription, 'height' | 'width' | 'channels' | 'layout'>

/** The corner of the crop within the record, and the factors of torchvision's ColorJitter. */
interface Changes {
  readonly isFlipped: boolean
  readonly top: number
  readonly left: number
  readonly brightness: number
  readonly contrast: number
}

const isFlipped = ({ horizontalFlip }: Augmentation, draw: number): boolean =>
  horizontalFlip === true && (draw & 1) === 1

export function getImageVariant(augmentation: Augmentation, draw: number | undefined): number | undefined {
  if (draw === undefined) return 0
  const { randomCropPixels, brightness, contrast } = augmentation
  if ((randomCropPixels ?? brightness ?? contrast) !== undefined) return undefined
  return Number(isFlipped(augmentation, draw))
}

/** The geometry is drawn first, so that an image and its mask move together. */
export function drawChanges(augmentation: Augmentation, draw: number | undefined): Changes {
  const { randomCropPixels: margin = 0, brightness = 0, contrast = 0 } = augmentation
  if (draw === undefined) return { isFlipped: false, top: margin, left: margin, brightness: 1, contrast: 1 }
  const random = new Random(draw)
  const top = random.below(2 * margin + 1)
  const left = random.below(2 * margin + 1)
  const drawFactor = (range: number): number => 1 + range * (random.uint32() / 2 ** 31 - 1)
  const factors = { brightness: drawFactor(brightness), contrast: drawFactor(contrast) }
  return { isFlipped: isFlipped(augmentation, draw), top, left, ...factors }
}

/** Copies the crop out of a record that has `margin` more pixels on every side. */
export function copyCrop(
  record: Uint8Array | Uint16Array,
  into: Values,
  { height, width, channels, layout, margin }: Shape & { readonly margin: number },
  { isFlipped, top, left }: Changes,
): void {
  if (margin === 0 && !isFlipped) {
    into.set(record)
    return
  }
  const [planes, depth] = layout === 'ChannelsFirst' ? [channels, 1] : [1, channels]
  const length = width * depth
  for (let plane = 0, to = 0; plane < planes; plane++) {
    for (let row = 0; row < height; row++, to += length) {
      const from = ((plane * (height + 2 * margin) + top + row) * (width + 2 * margin) + left) * depth
      into.set(record.subarray(from, from + length), to)
      if (isFlipped) mirrorRow(into.subarray(to, to + length), depth)
    }
  }
}

function mirrorRow(row: Values, depth: number): void {
  row.reverse()
  // Reversing has also turned RGB into BGR.
  for (let at = 0; depth === 3 && at < row.length; at += 3) {
    const blue = row[at] ?? 0
    row[at] = row[at + 2] ?? 0
    row[at + 2] = blue
  }
}

/** Scales the brightness, then the distance from the mean gray. Values stay whole numbers within the bit depth. */
export function adjustColors(
  values: Values,
  image: ImageDescription,
  { brightness, contrast }: Changes,
): void {
  const max = 2 ** image.bitDepth - 1
  if (brightness !== 1) transformValues(values, brightness, 0, max)
  if (contrast !== 1) transformValues(values, contrast, (1 - contrast) * computeMeanGray(values, image), max)
}

function transformValues(values: Values, factor: number, offset: number, max: number): void {
  for (let index = 0; index < values.length; index++)
    values[index] = Math.min(Math.max(((values[index] ?? 0) * factor + offset + 0.5) | 0, 0), max)
}

function computeMeanGray(values: Values, { height, width, channels, layout }: Shape): number {
  const count = height * width
  const [channelStep, pixelStep] = layout === 'ChannelsFirst' ? [count, 1] : [1, channels]
  return (channels === 1 ? [1] : [0.299, 0.587, 0.114]).reduce((mean, weight, channel) => {
    let sum = 0
    for (let pixel = 0; pixel < count; pixel++) sum += values[channel * channelStep + pixel * pixelStep] ?? 0
    return mean + (weight * sum) / count
  }, 0)
}
