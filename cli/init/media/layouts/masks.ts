// A PNG mask for each image, in another directory or with a suffix.
import { join } from 'node:path'
import { readColorMap } from '#datasets/folders/labels/mask-colors.ts'
import { withPath } from '../../sources.ts'
import { type Layout, type Listing, toStem, noteUnread } from './layout.ts'
import { peek } from './peek.ts'

const MASK_DIRECTORY =
  /^(?:annotations\/trimaps|(?:train_)?(?:masks?|labels?)|annotations?|gt|ground_?truth|segmentations?|\w+annot)(?=\/.*\.png$)/i
const MASK_SUFFIX = /[_.-](mask|seg|gt|label|L)(?=\.png$)/i
const COLOR_MAPS = ['labelmap.txt', 'label_colors.txt', 'class_dict.csv']
/** The offset of a PNG's color type. Its second bit is set unless the pixels are gray. */
const COLOR_TYPE = 25

export async function readMasks(listing: Listing): Promise<Layout | undefined> {
  const [directory, suffix] = [
    findShared(listing.media, MASK_DIRECTORY),
    findShared(listing.media, MASK_SUFFIX),
  ]
  if (!directory && !suffix) return undefined
  const isMask = (name: string): boolean =>
    name.startsWith(directory ? `${directory}/` : '') &&
    name.toLowerCase().endsWith(`${suffix?.toLowerCase() ?? ''}.png`)
  const [masks, stems] = [
    listing.media.filter(isMask),
    new Set(listing.media.filter((name) => !isMask(name)).map(toStem)),
  ]
  // A class may be called mask.
  if (!masks.some((name) => stems.has(toStem(name).slice(0, suffix ? -suffix.length : undefined))))
    return undefined
  const labels = { type: 'Masks', ...(directory && { directory }), ...(suffix && { suffix }) } as const
  return await withColorMap(listing, { name: 'masks', labels }, masks)
}

/** Adds the classes of the export's color map. A gray mask holds the line numbers of that map. */
export async function withColorMap(
  { dir, others }: Listing,
  layout: Layout,
  masks: readonly string[],
): Promise<Layout> {
  const file = COLOR_MAPS.find((name) => others.includes(name))
  if (file === undefined) return { ...layout, count: masks.length }
  const colors = await withPath(join(dir, file), readColorMap(join(dir, file))).catch(noteUnread)
  // Gray masks and palettes need no map.
  if (typeof colors === 'string')
    return { ...layout, count: masks.length, notes: [...(layout.notes ?? []), colors] }
  const names = colors.map(({ name }) => name)
  const isGray = ((await peek(join(dir, masks[0] ?? ''))).charCodeAt(COLOR_TYPE) & 2) === 0
  // Models usually score the background first, wherever the export lists it.
  const classes = isGray ? names : [...new Set([...names.filter((name) => name === 'background'), ...names])]
  return {
    ...layout,
    count: masks.length,
    labels: { ...layout.labels, ...(!isGray && { file }) },
    output: { classes },
  }
}

/** Returns the text that the pattern matches in a quarter to three quarters of the names. */
function findShared(names: readonly string[], pattern: RegExp): string | undefined {
  const groups = Map.groupBy(names, (name) => pattern.exec(name)?.[0])
  const isHalf = (count: number): boolean => Math.abs(count / names.length - 0.5) <= 0.25
  return [...groups].find(([text, matches]) => text !== undefined && isHalf(matches.length))?.[0]
}
