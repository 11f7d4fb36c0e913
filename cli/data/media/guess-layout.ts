// Guesses how a directory of images or recordings is labeled, from the names in it and from its label table.
import { join } from 'node:path'
import type { FileDataset } from '#crds/device-profile/readings.ts'
import { hasMediaExtension } from '#datasets/folders/file-names.ts'
import { FILE_COLUMNS } from '#datasets/folders/labels/table-labels.ts'
import { readBounded } from '#lib/files/bounded.ts'

export interface Layout {
  readonly labels: NonNullable<FileDataset['labels']>
  readonly labelColumns?: string[]
  /** Columns that could hold the label too. Absent if a column's name decided. */
  readonly otherColumns?: string[]
  /** Further columns whose cells are names of the files. */
  readonly otherFileColumns?: string[]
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
/** Such columns often number the rows, and then match numbered files by chance. pandas leaves its index unnamed. */
const ROW_NUMBER_COLUMN = /^(id|idx|index|row|nr|no|unnamed:0|)$/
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
  // A few deeper files are albums within a class.
  const isDeep = isMostlyNested(media)
  const parents = media.flatMap(
    (name) =>
      name
        .split('/')
        .slice(0, -1)
        .at(isDeep ? -1 : 0) ?? [],
  )
  const classes = toClasses(parents)
  if (!classes || 2 * parents.length < media.length) return { labels: { type: 'None' } }
  return { labels: { type: 'Folder', ...(isDeep && { level: -1 }) }, classes }
}

/** Whether each subdirectory looks like a data set of its own, as with one directory per device. */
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

/** Splits lines naively. The real reader then reads the table, and reports what this guess got wrong. */
async function guessTable(dir: string, file: string, media: readonly string[]): Promise<Layout | undefined> {
  const bytes = await readBounded(join(dir, file), MAX_TABLE_BYTES).catch(() => undefined)
  const [header = [], ...rows] = splitTable(new TextDecoder().decode(bytes))
  const getValues = (name: string): string[] => {
    const column = header.indexOf(name)
    return rows.map((row) => row[column] ?? '').filter((value) => value !== '')
  }
  const [fileColumn, ...rivals] = rankFileColumns(header, getValues, media)
  const others = header.filter((name) => name !== fileColumn)
  const named = others.find((name) => LABEL_COLUMN.test(name))
  const label = named ?? others.findLast((name) => looksLikeClasses(getValues(name))) ?? others.at(-1)
  if (fileColumn === undefined || label === undefined) return undefined
  const values = getValues(label)
  const classes = values.every(isNumber) ? undefined : toClasses(values)
  const otherColumns = others.filter((name) => named === undefined && name !== label)
  const otherFileColumns = rivals.filter((name) => name !== label)
  return {
    labels: { type: 'Table', file, fileColumn },
    labelColumns: [label],
    ...(otherColumns.length > 0 && { otherColumns }),
    ...(otherFileColumns.length > 0 && { otherFileColumns }),
    ...(classes && { classes }),
  }
}

/** Returns the columns that name many of the files, the most likely first. An extension is the best evidence. */
function rankFileColumns(
  header: readonly string[],
  getValues: (name: string) => string[],
  media: readonly string[],
): string[] {
  const stems = new Set(media.map(toStem))
  const columns = header.map((name) => {
    const cells = getValues(name).filter((cell) => stems.has(toStem(cell)))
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

/** The header decides the delimiter, because cells may have decimal commas. */
function splitTable(text: string): string[][] {
  const lines = text.split(/\r?\n/).filter((line) => line.trim() !== '')
  const delimiter = ['\t', ';'].find((candidate) => lines[0]?.includes(candidate)) ?? ','
  return lines.map((line) => line.split(delimiter).map((cell) => cell.trim().replace(/^"(.*)"$/, '$1')))
}

const isNumber = (cell: string): boolean => Number.isFinite(Number(cell.replace(',', '.')))

function looksLikeClasses(values: readonly string[]): boolean {
  return !values.every(isNumber) && 2 * new Set(values).size <= values.length
}

function toStem(path: string): string {
  const name = path.split(/[/\\]/).at(-1) ?? ''
  return hasMediaExtension(name) ? name.slice(0, name.lastIndexOf('.')) : name
}

/**
 * Returns the distinct names, or undefined if there are none or too many for a model. They are sorted by code point,
 * as torchvision's ImageFolder sorts them, so that they fit a model that was trained with it.
 */
export function toClasses(names: Iterable<string>): string[] | undefined {
  const distinct = [...new Set(names)].sort((one, other) => Buffer.from(one).compare(Buffer.from(other)))
  return distinct.length > 0 && distinct.length <= MAX_CLASSES ? distinct : undefined
}
