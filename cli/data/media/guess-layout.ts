// Guesses how a directory of images or recordings is labeled, from the names in it and from its label table.
import { join } from 'node:path'
import type { FileDataset } from '#crds/device-profile/readings.ts'
import { hasMediaExtension } from '#datasets/folders/file-names.ts'
import { readBounded } from '#lib/files/bounded.ts'

export interface Layout {
  readonly labels: NonNullable<FileDataset['labels']>
  readonly labelColumns?: string[]
  /** Absent if the labels are numbers or masks. */
  readonly classes?: string[]
}

/** Paths below the directory, with `/` as the separator. */
export interface Names {
  readonly media: readonly string[]
  readonly tables: readonly string[]
}

const MASK_DIRECTORY = /^(masks?|annotations?|labels?|gt|ground_?truth|segmentations?)(?=\/.*\.png$)/i
const MASK_SUFFIX = /[_.-](mask|seg|gt|label)(?=\.png$)/i
const LABEL_COLUMN = /^(labels?|class([ _-]?name)?|category|target)$/i
const MAX_TABLE_BYTES = 64 * 2 ** 20
const MAX_CLASSES = 1024

export async function guessLayout(dir: string, { media, tables }: Names): Promise<Layout> {
  const directory = findShared(media, MASK_DIRECTORY)
  const suffix = findShared(media, MASK_SUFFIX)
  if (directory ?? suffix)
    return { labels: { type: 'Masks', ...(directory && { directory }), ...(suffix && { suffix }) } }
  for (const file of tables.filter((name) => !name.includes('/'))) {
    const layout = await guessTable(dir, file, media)
    if (layout) return layout
  }
  const parents = media.flatMap((name) => name.split('/').at(-2) ?? [])
  const classes = toClasses(parents)
  if (!classes || 2 * parents.length < media.length) return { labels: { type: 'None' } }
  return { labels: { type: 'Folder', ...(media.some(isNested) && { level: -1 }) }, classes }
}

/** Whether each subdirectory looks like a data set of its own, as with one directory per device. */
export function hasSeveralSets({ labels }: Layout, { media, tables }: Names): boolean {
  if (labels.type === 'Table' || labels.directory !== undefined) return false
  const hasInnerTables = tables.some((name) => name.split('/').length === 2)
  return hasInnerTables || media.length === 0 || 2 * media.filter(isNested).length > media.length
}

const isNested = (name: string): boolean => name.split('/').length > 2

/** Returns the text that the pattern matches in a quarter to three quarters of the names. */
function findShared(names: readonly string[], pattern: RegExp): string | undefined {
  const groups = Map.groupBy(names, (name) => pattern.exec(name)?.[0])
  const isHalf = (count: number): boolean => Math.abs(count / names.length - 0.5) <= 0.25
  return [...groups].find(([text, matches]) => text !== undefined && isHalf(matches.length))?.[0]
}

/** Splits lines naively. The real reader then reads the table, and reports what this guess got wrong. */
async function guessTable(dir: string, file: string, media: readonly string[]): Promise<Layout | undefined> {
  const bytes = await readBounded(join(dir, file), MAX_TABLE_BYTES).catch(() => undefined)
  const lines = new TextDecoder().decode(bytes).split(/\r?\n/)
  const [header = [], ...rows] = lines
    .filter((line) => line.trim() !== '')
    .map((line) => line.split(/[,;\t]/).map((cell) => cell.trim().replace(/^"(.*)"$/, '$1')))
  const stems = new Set(media.map(toStem))
  const fileColumn = header.find((_, column) => rows.some((row) => stems.has(toStem(row[column] ?? ''))))
  const others = header.filter((name) => name !== fileColumn)
  const label = others.find((name) => LABEL_COLUMN.test(name)) ?? others.at(-1)
  if (fileColumn === undefined || label === undefined) return undefined
  const values = rows.map((row) => row[header.indexOf(label)] ?? '').filter((value) => value !== '')
  const classes = values.every((value) => Number.isFinite(Number(value))) ? undefined : toClasses(values)
  return { labels: { type: 'Table', file, fileColumn }, labelColumns: [label], ...(classes && { classes }) }
}

function toStem(path: string): string {
  const name = path.split(/[/\\]/).at(-1) ?? ''
  return hasMediaExtension(name) ? name.slice(0, name.lastIndexOf('.')) : name
}

/** Returns the distinct names in natural order, or undefined if there are none or too many for a model. */
export function toClasses(names: Iterable<string>): string[] | undefined {
  const distinct = [...new Set(names)].sort((one, other) => one.localeCompare(other, 'en', { numeric: true }))
  return distinct.length > 0 && distinct.length <= MAX_CLASSES ? distinct : undefined
}
