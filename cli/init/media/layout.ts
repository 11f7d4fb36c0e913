// Guesses how a directory of images or recordings is labeled, from the names in it and from its label table.
import { join } from 'node:path'
import type { FileDataset } from '#crds/device-profile/readings.ts'
import { hasMediaExtension, removeMediaExtension } from '#datasets/folders/file-names.ts'
import { FILE_COLUMNS } from '#datasets/folders/labels/table-labels.ts'
import { sum } from '#lib/sum.ts'
import { MAX_CLASSES, type Profile } from '../tables/profile.ts'
import { readTable } from '../tables/read-table.ts'
import type { Table } from '../tables/table.ts'

export interface Layout {
  readonly labels: NonNullable<FileDataset['labels']>
  /** With class directories: the class of each file that is in one. */
  readonly parents?: readonly string[]
  readonly table?: Table
  /** Further columns whose cells are names of the files. */
  readonly otherFileColumns?: string[]
}

/** Paths below the directory, with `/` as the separator. */
export interface Names {
  readonly media: readonly string[]
  readonly tables: readonly string[]
}

const MASK_DIRECTORY = /^(masks?|annotations?|labels?|gt|ground_?truth|segmentations?)(?=\/.*\.png$)/i
const MASK_SUFFIX = /[_.-](mask|seg|gt|label)(?=\.png$)/i
const LABEL_COLUMN = /^(labels?|class([ _-]?name)?|category|target)$/i
/** Such columns often number the rows, and then match numbered files by chance. */
const ROW_NUMBER_COLUMN = /^(id|idx|index|row|nr|no|unnamed:0)$/
const READING = { label: undefined, expandsArrays: false, budget: { kept: 10_000_000, counted: 10_000_000 } }

export async function guessLayout(dir: string, { media, tables }: Names): Promise<Layout> {
  const directory = findShared(media, MASK_DIRECTORY)
  const suffix = findShared(media, MASK_SUFFIX)
  if (directory ?? suffix)
    return { labels: { type: 'Masks', ...(directory && { directory }), ...(suffix && { suffix }) } }
  for (const file of tables.filter((name) => !name.includes('/'))) {
    const layout = await guessTable(dir, file, media)
    if (layout) return layout
  }
  // A few deeper files are albums within a class.
  const isDeep = isMostlyNested(media)
  const directories = media.map((name) => name.split('/').slice(0, -1))
  const parents = directories.flatMap((path) => path.at(isDeep ? -1 : 0) ?? [])
  if (parents.length === 0 || 2 * parents.length < media.length || new Set(parents).size > MAX_CLASSES)
    return { labels: { type: 'None' } }
  return { labels: { type: 'Folder', ...(isDeep && { level: -1 }) }, parents }
}

/** Whether each subdirectory looks like a data set of its own, as with one directory per node. */
export function hasSeveralSets({ labels }: Layout, { media, tables }: Names): boolean {
  if (labels.type === 'Table' || labels.directory !== undefined) return false
  const hasInnerTables = tables.some((name) => name.split('/').length === 2)
  return hasInnerTables || media.length === 0 || isMostlyNested(media)
}

function isMostlyNested(names: readonly string[]): boolean {
  return 2 * names.filter((name) => name.split('/').length > 2).length > names.length
}

/** Returns the text that the pattern matches in a quarter to three quarters of the names. */
function findShared(names: readonly string[], pattern: RegExp): string | undefined {
  const groups = Map.groupBy(names, (name) => pattern.exec(name)?.[0])
  const isHalf = (count: number): boolean => Math.abs(count / names.length - 0.5) <= 0.25
  return [...groups].find(([text, matches]) => text !== undefined && isHalf(matches.length))?.[0]
}

/** Returns undefined for a table that is unreadable or about something else. */
async function guessTable(dir: string, file: string, media: readonly string[]): Promise<Layout | undefined> {
  const source = { path: join(dir, file), isDirectory: false }
  const table = await readTable(source, READING).catch(() => undefined)
  if (!table || table.columns.size < 2) return undefined
  const [fileColumn, ...rivals] = rankFileColumns(table, media)
  if (fileColumn === undefined) return undefined
  const otherFileColumns = rivals.filter((name) => !LABEL_COLUMN.test(name))
  return { labels: { type: 'Table', file, fileColumn }, table, otherFileColumns }
}

/** Returns the column that is named like a label, or else the last that holds classes, or else the last. */
export function guessLabel(columns: readonly Profile[]): { label: Profile | undefined; isNamed: boolean } {
  const named = columns.find(({ name }) => LABEL_COLUMN.test(name))
  const label = named ?? columns.findLast(looksLikeClasses) ?? columns.at(-1)
  return { label, isNamed: named !== undefined }
}

function looksLikeClasses({ isNumeric, values }: Profile): boolean {
  return !isNumeric && values.size > 0 && 2 * values.size <= sum(values.values())
}

/** Returns the columns that name many of the files, the most likely first. An extension is the best evidence. */
function rankFileColumns(table: Table, media: readonly string[]): string[] {
  const stems = new Set(media.map(toStem))
  const columns = [...table.columns].map(([name, { first }]) => {
    const cells = first.filter((cell) => stems.has(toStem(cell)))
    const files = new Set(cells.map(toStem)).size
    return { name, files, extension: Number(cells.some(hasMediaExtension)), title: rateTitle(name) }
  })
  const most = columns.reduce((largest, { files }) => Math.max(largest, files), 1)
  return columns
    .filter(({ files }) => 2 * files >= most)
    .sort((a, b) => b.extension - a.extension || b.title - a.title || b.files - a.files)
    .map(({ name }) => name)
}

function rateTitle(name: string): number {
  const plain = name.toLowerCase().replaceAll(/[ _-]/g, '')
  if (LABEL_COLUMN.test(plain)) return -2
  return ROW_NUMBER_COLUMN.test(plain) ? -1 : Number(FILE_COLUMNS.includes(plain))
}

export function toStem(path: string): string {
  return removeMediaExtension(path.split(/[/\\]/).at(-1) ?? '')
}
