// A record of an image holds the resized pixels in the model's layout, with a margin for random crops.
import type { Augmentation, ImageDescription } from '#training/data/media.ts'
import { adjustColors, copyCrop, drawChanges, getImageVariant } from './augment-image.ts'
import { decodeImage, measureImage, toWords } from './decode-image.ts'
import { toGray } from './pixels.ts'
import type { InputPreprocessor } from './preprocessor.ts'
import { planAxes } from './resize-axis.ts'
import { resize } from './resize.ts'

export function createImagePreprocessor(
  image: ImageDescription,
  augmentation: Augmentation,
): InputPreprocessor {
  const { height, width, channels, layout, interpolation, bitDepth } = image
  const margin = augmentation.randomCropPixels ?? 0
  const values = height * width * channels
  const recordBytes = ((height + 2 * margin) * (width + 2 * margin) * channels * bitDepth) / 8
  const shape = { height, width, channels, layout, margin }
  return {
    id: JSON.stringify(['image/1', shape, image.resize, interpolation, bitDepth]),
    recordBytes,
    values,
    async decode(bytes) {
      const decoded = await decodeImage(bytes, { bitDepth })
      const source = decoded.channels > channels ? toGray(decoded) : decoded
      const { buffer } = resize(source, planAxes(source, image, margin), image)
      return { record: new Uint8Array(buffer), size: { height: source.height, width: source.width } }
    },
    async measure(bytes) {
      return {
        workingBytes:
          recordBytes + (await measureImage(bytes, { bitDepth }, Math.max(height, width) + 2 * margin)),
      }
    },
    toInput(record, into, draw) {
      const changes = drawChanges(augmentation, draw)
      copyCrop(bitDepth === 16 ? toWords(record) : record, into, shape, changes)
      adjustColors(into.subarray(0, values), image, changes)
    },
    getVariant: (draw) => getImageVariant(augmentation, draw),
    getAdjustment: () => undefined,
  }
}
