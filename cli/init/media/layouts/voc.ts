// The masks of Pascal VOC, and CVAT's exports in that layout, which add labelmap.txt.
import type { Layout, Listing } from './layout.ts'
import { withColorMap } from './color-map.ts'

const IMAGES = 'JPEGImages'
const MASKS = 'SegmentationClass'
const BORDER = 255

export async function readVoc(listing: Listing): Promise<Layout | undefined> {
  const { media, others } = listing
  const masks = media.filter((path) => path.startsWith(`${MASKS}/`))
  if (masks.length === 0) return undefined
  const name = others.includes('labelmap.txt') ? 'CVAT masks' : 'Pascal VOC masks'
  if (!media.some((path) => path.startsWith(`${IMAGES}/`)))
    return {
      name,
      labels: { type: 'None' },
      problem: `has masks, but no images; export them too, or copy them into ${IMAGES}`,
    }
  const splits = others.filter((path) => path.startsWith('ImageSets/Segmentation/'))
  const layout: Layout = {
    name,
    // SegmentationObject has masks of instances, which are no samples.
    files: `${IMAGES}/**/*`,
    labels: { type: 'Masks', directory: MASKS },
    output: { ignore: [BORDER] },
    notes: splits.length > 1 ? ['the splits in ImageSets are not read, so all images are training data'] : [],
  }
  return await withColorMap(listing, layout, masks)
}
