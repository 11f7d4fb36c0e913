// A PNG mask for each image, in another directory or with a suffix.
import { type Layout, type Listing, toStem } from './layout.ts'
import { withColorMap } from './color-map.ts'

const MASK_DIRECTORY =
  /^(?:annotations\/trimaps|(?:train_)?(?:masks?|labels?)|annotations?|gt|ground_?truth|segmentations?|\w+annot)(?=\/.*\.png$)/i
const MASK_SUFFIX = /[_.-](mask|seg|gt|label|L)(?=\.png$)/i

export async function readMasks(listing: Listing): Promise<Layout | undefined> {
  const directory = findShared(listing.media, MASK_DIRECTORY)
  const suffix = findShared(listing.media, MASK_SUFFIX)
  if (!directory && !suffix) return undefined
  const isMask = (name: string): boolean =>
    name.startsWith(directory ? `${directory}/` : '') &&
    name.toLowerCase().endsWith(`${suffix?.toLowerCase() ?? ''}.png`)
  const masks = listing.media.filter(isMask)
  const stems = new Set(listing.media.filter((name) => !isMask(name)).map(toStem))
  // A class may be called mask.
  if (!masks.some((name) => stems.has(toStem(name).slice(0, suffix ? -suffix.length : undefined))))
    return undefined
  const labels = { type: 'Masks', ...(directory && { directory }), ...(suffix && { suffix }) } as const
  return await withColorMap(listing, { name: 'masks', labels }, masks)
}

/** Returns the text that the pattern matches in a quarter to three quarters of the names. */
function findShared(names: readonly string[], pattern: RegExp): string | undefined {
  const groups = Map.groupBy(names, (name) => pattern.exec(name)?.[0])
  const isHalf = (count: number): boolean => Math.abs(count / names.length - 0.5) <= 0.25
  return [...groups].find(([text, matches]) => text !== undefined && isHalf(matches.length))?.[0]
}
