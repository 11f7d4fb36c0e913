// Recognizes how a directory of images or recordings is labeled. Layouts with a file of their own come first.
import { readBoxes } from './boxes.ts'
import { readClassFolders } from './class-folders.ts'
import { readMetadata } from './hugging-face.ts'
import { readLabelStudio } from './label-studio.ts'
import { readLabelTable } from './label-table.ts'
import { type Layout, type LayoutReader, type Listing, noteUnread } from './layout.ts'
import { readMasks } from './masks.ts'
import { readParquet } from './parquet.ts'
import { readVoc } from './voc.ts'
import { readCvatTags } from './cvat-tags.ts'

const READERS: readonly LayoutReader[] = [
  readParquet,
  readLabelStudio,
  readMetadata,
  readVoc,
  readMasks,
  readLabelTable,
  readBoxes,
  readClassFolders,
  readCvatTags,
]

export const UNKNOWN: Layout = {
  name: 'unknown',
  labels: { type: 'None' },
  problem:
    'has no directory per class, table of file names and labels, or masks; add one of them, such as a labels.csv with the columns file and label, or pass --task anomalies to init',
}

/** A file that only looks like an export must not hide another layout, so a reader's error becomes a note. */
export async function recognizeLayout(listing: Listing): Promise<Layout> {
  const errors: unknown[] = []
  let layout: Layout | undefined
  for (const read of READERS) {
    try {
      layout ??= await read(listing)
    } catch (error) {
      errors.push(error)
    }
  }
  layout = preferFolders(listing, layout ?? UNKNOWN)
  if (errors.length === 0) return layout
  if (listing.media.length === 0) throw errors[0]
  const notes = errors.map(noteUnread)
  const problem = layout.problem && { problem: [layout.problem, ...notes].join('; ') }
  return { ...layout, ...problem, notes: [...(layout.notes ?? []), ...notes] }
}

/** Data sets such as ImageNet have both class directories and boxes. */
function preferFolders(listing: Listing, layout: Layout): Layout {
  const folders = layout.problem && readClassFolders(listing)
  if (!folders || new Set(folders.parents).size < 2) return layout
  return { ...folders, notes: [`the ${layout.name} are not read; check that the directories are classes`] }
}
