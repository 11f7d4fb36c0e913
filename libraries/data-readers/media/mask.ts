// A mask is a PNG whose gray values, palette indices or colors are classes. It is resized and cropped like its image.
import type { Augmentation, ImageDescription } from '#training/data/media.ts'
import { copyCrop, drawChanges, getImageVariant } from './augment-image.ts'
import { decodeImage } from './decode-image.ts'
import { MediaError } from './errors.ts'
import type { Pixels } from './pixels.ts'
import { findChunk, withIndexPalette } from './png.ts'
import type { Preprocessor } from './preprocessor.ts'
import { type Axes, findNearest, planAxes } from './resize-axis.ts'
import { requireFormat } from './sniff.ts'

/** The class of each color, as 0xRRGGBB. */
export type MaskColors = readonly (readonly [color: number, label: number])[]

/** The value of a color that has no class. Pascal VOC marks borders with it. */
export const OTHER_COLOR = 255

export function createMaskPreprocessor(
  image: ImageDescription,
  augmentation: Augmentation = {},
  colors?: MaskColors,
): Preprocessor {
  const { height, width } = image
  const margin = augmentation.randomCropPixels ?? 0
  const shape = { height, width, channels: 1, layout: 'ChannelsFirst', margin } as const
  return {
    id: JSON.stringify(['mask/1', shape, image.resize, ...(colors ?? [])]),
    recordBytes: (height + 2 * margin) * (width + 2 * margin),
    values: height * width,
    async decode(bytes) {
      const format = requireFormat(bytes, 'image')
      if (format !== 'PNG') throw new MediaError('InvalidMask', `${format} mask; store masks as PNG`)
      const source = await (colors
        ? decodeImage(bytes, { bitDepth: 8 })
        : decodeImage(withIndexPalette(bytes)))
      const record = pickClasses(
        source,
        planAxes(source, image, margin),
        colors ? byColor(colors) : byGray(bytes),
      )
      return { record, size: { height: source.height, width: source.width } }
    },
    toInput(record, into, draw) {
      copyCrop(record, into, shape, drawChanges(augmentation, draw))
    },
    getVariant: (draw) => getImageVariant(augmentation, draw),
    getAdjustment: () => undefined,
  }
}

type ToClass = (red: number, green: number, blue: number) => number

function byColor(colors: MaskColors): ToClass {
  const classes = new Map(colors)
  return (red, green, blue) => classes.get((red << 16) | (green << 8) | blue) ?? OTHER_COLOR
}

function byGray(png: Uint8Array): ToClass {
  const [bits = 8, colorType] = findChunk(png, 'IHDR')?.data.subarray(8) ?? []
  // The decoder stretches gray values of 1, 2 or 4 bits to 0…255.
  const step = colorType === 0 && bits < 8 ? 255 / (2 ** bits - 1) : 1
  return (value, green, blue) => {
    if (green !== value || blue !== value)
      throw new MediaError(
        'InvalidMask',
        "mask in color; list the class of each color in labels.colors, or name the export's color map in labels.file",
      )
    if (value > 255) throw new MediaError('InvalidMask', 'mask with a class above 255')
    return value / step
  }
}

function pickClasses({ data, width, channels }: Pixels, axes: Axes, toClass: ToClass): Uint8Array {
  const rows = findNearest(axes.rows)
  const columns = findNearest(axes.columns)
  const record = new Uint8Array(rows.length * columns.length)
  let to = 0
  for (const row of rows) {
    for (const column of columns) {
      const at = (row * width + column) * channels
      record[to++] = toClass(data[at] ?? 0, data[at + (channels >> 1)] ?? 0, data[at + channels - 1] ?? 0)
    }
  }
  return record
}
