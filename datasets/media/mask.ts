// A mask is a PNG whose gray values or palette indices are classes. It is resized and cropped like its image.
import type { Augmentation, ImageDescription } from '#training/data/media.ts'
import { copyCrop, drawChanges, getImageVariant } from './augment-image.ts'
import { decodeImage } from './decode-image.ts'
import { MediaError } from './errors.ts'
import type { Pixels } from './pixels.ts'
import { findChunk, withIndexPalette } from './png.ts'
import type { Preprocessor } from './preprocessor.ts'
import { type Axes, findNearest, planAxes } from './resize-axis.ts'
import { requireFormat } from './sniff.ts'

export function createMaskPreprocessor(
  image: ImageDescription,
  augmentation: Augmentation = {},
): Preprocessor {
  const { height, width } = image
  const margin = augmentation.randomCropPixels ?? 0
  const shape = { height, width, channels: 1, layout: 'ChannelsFirst', margin } as const
  return {
    id: JSON.stringify(['mask/1', shape, image.resize]),
    recordBytes: (height + 2 * margin) * (width + 2 * margin),
    values: height * width,
    async decode(bytes) {
      const format = requireFormat(bytes, 'image')
      if (format !== 'PNG') throw new MediaError('InvalidMask', `${format} mask; store masks as PNG`)
      const source = await decodeImage(withIndexPalette(bytes))
      const record = pickClasses(source, planAxes(source, image, margin), getGrayStep(bytes))
      return { record, size: { height: source.height, width: source.width } }
    },
    toInput(record, into, draw) {
      copyCrop(record, into, shape, drawChanges(augmentation, draw))
    },
    getVariant: (draw) => getImageVariant(augmentation, draw),
    getAdjustment: () => undefined,
  }
}

/** The decoder stretches gray values of 1, 2 or 4 bits to 0…255. */
function getGrayStep(png: Uint8Array): number {
  const [bits = 8, colorType] = findChunk(png, 'IHDR')?.data.subarray(8) ?? []
  return colorType === 0 && bits < 8 ? 255 / (2 ** bits - 1) : 1
}

function pickClasses({ data, width, channels }: Pixels, axes: Axes, grayStep: number): Uint8Array {
  const [rows, columns] = [findNearest(axes.rows), findNearest(axes.columns)]
  const record = new Uint8Array(rows.length * columns.length)
  let to = 0
  for (const row of rows) {
    for (const column of columns) {
      const at = (row * width + column) * channels
      const value = data[at] ?? 0
      if (channels === 3 && (data[at + 1] !== value || data[at + 2] !== value))
        throw new MediaError('InvalidMask', 'mask in color; store classes as gray values or palette indices')
      if (value > 255) throw new MediaError('InvalidMask', 'mask with a class above 255')
      record[to++] = value / grayStep
    }
  }
  return record
}
