// Counts the pixels of each class for a local inspection. It may have no model, so masks are sampled on a grid.
import { createMaskPreprocessor } from '../media/media.ts'
import type { EncodedFiles } from './encoded-files.ts'
import { forEachFile } from './records.ts'
import { listMaskLabels, toVerdict } from './sample-codec.ts'

export const GRID = {
  height: 64,
  width: 64,
  channels: 1,
  layout: 'ChannelsFirst',
  interpolation: 'Bilinear',
  bitDepth: 8,
} as const

interface MaskClasses {
  readonly classes: number
  readonly ignored: readonly number[] | undefined
}

/** Skips masks that cannot be used; the scan reports them. */
export async function countMaskClasses(
  files: EncodedFiles,
  samples: Uint32Array,
  { classes, ignored }: MaskClasses,
): Promise<number[]> {
  const preprocessor = createMaskPreprocessor(GRID, {}, files.colors)
  const labels = listMaskLabels({ classes, ignored, colors: files.colors })
  const counts = new Float64Array(classes)
  await forEachFile(samples, async (sample) => {
    const content = await files.read(sample)
    if (typeof content === 'string' || !content.mask) return
    const decoded = await preprocessor.decode(content.mask).catch(toVerdict)
    for (const value of 'record' in decoded ? decoded.record : []) {
      const label = labels[value] as number
      if (label >= 0) counts[label] = (counts[label] as number) + 1
    }
  })
  return [...counts]
}
