// A table of file names and labels, at the top or in a directory of its own, as in UrbanSound8K and ESC-50.
import { join } from 'node:path'
import { hasMediaExtension } from '#data-readers/folders/file-names.ts'
import { FILE_COLUMNS } from '#data-readers/folders/labels/table-labels.ts'
import { sum } from '#util/sum.ts'
import type { Settings } from '../../settings.ts'
import { convertCells } from '#data-readers/cells/convert.ts'
import { type Profile, profileColumns } from '../../columns/profile.ts'
import { type ReadOptions, readColumnTable } from '#data-readers/cells/read-cells.ts'
import type { ColumnTable } from '#data-readers/cells/table.ts'
import { toBoxes } from './boxes.ts'
import { isTable, type Layout, type Listing, listTopDirectories, toStem } from './layout.ts'
import { readClassFolders } from './class-folders.ts'

const LABEL_COLUMN = /^(labels?|class([ _-]?name)?|category|target)$/i
/** Such columns often number the rows, and then match numbered files by chance. */
const ROW_NUMBER_COLUMN = /^(id|idx|index|row|nr|no|unnamed:0)$/
const READING = { label: undefined, expandsArrays: false, budget: { kept: 10_000_000, counted: 10_000_000 } }

const BOX_COLUMN = /^x_?min$|(?:^|\.)bbox/i
const PLAIN_TABLE = /^[^/]+\.(?:[ct]sv|parquet|jsonl)$/i
const MAX_TABLES = 20
/** Beside class directories, a table must list this share of the files. */
const MIN_LISTED = 0.9

export async function readLabelTable(listing: Listing): Promise<Layout | undefined> {
  const { type = 'Table', file: given } = listing.settings?.labels ?? {}
  if (type !== 'Table') return undefined
  return given === undefined
    ? await findLabelTable(listing)
    : await readNamedTable(listing, given, 'label table')
}

async function findLabelTable(listing: Listing): Promise<Layout | undefined> {
  const dirs = listTopDirectories(listing.media)
  const rank = (name: string): number =>
    name.split('/').length -
    (PLAIN_TABLE.test(name) ? 0.5 : 0) -
    (/train|label/i.test(name) ? 2 : 0) +
    (/test|val|submission/i.test(name) ? 4 : 0)
  const tables = listing.others.filter(
    (name) => (isTable(name) || name.endsWith('.json')) && !dirs.includes(name.split('/')[0] ?? ''),
  )
  for (const file of listing.media.length > 0
    ? tables.sort((one, other) => rank(one) - rank(other)).slice(0, MAX_TABLES)
    : []) {
    const layout = await readNamedTable(listing, file, 'label table')
    // As on Kaggle, where the test images have no labels and may have the same names.
    const train = /train/i.test(file) && dirs.length > 1 && dirs.find((name) => /(?:^|_)train/i.test(name))
    if (layout && !isIncidental(listing, file, layout))
      return train ? { ...layout, files: `${train}/**/*` } : layout
  }
  return undefined
}

/** Predictions, credits and training logs name files too. Only a plain table at the top outranks class directories. */
function isIncidental(listing: Listing, file: string, { table, labels, count = 0 }: Layout): boolean {
  if (PLAIN_TABLE.test(file)) return false
  const { isNamed, hasClasses, isNumeric } = describeLabel(table, labels.fileColumn)
  if (readClassFolders(listing)) return !isNamed || count < MIN_LISTED * listing.media.length
  return table !== undefined && !hasClasses && !isNumeric
}

function describeLabel(table: ColumnTable | undefined, fileColumn: string | undefined) {
  const { label, isNamed } = guessLabel(
    profileColumns(table ? [table] : []).filter(({ name }) => name !== fileColumn),
  )
  const hasClasses = isNamed || (label !== undefined && label.values.size > 1 && looksLikeClasses(label))
  return { isNamed, hasClasses, isNumeric: label?.isNumeric }
}

export async function readCells(path: string, options: Partial<ReadOptions> = {}): Promise<ColumnTable> {
  return await readColumnTable({ path, isDirectory: options.files !== undefined }, { ...READING, ...options })
}

async function readAsGiven(path: string, settings: Settings): Promise<ColumnTable> {
  const { csv, sheet, rename } = settings
  return convertCells(await readCells(path, { csv, rename, ...(sheet && { sheet }) }), settings)
}

/** Returns undefined for a table that is unreadable or about something else. */
export async function readNamedTable(
  { dir, media, settings = {} }: Listing,
  file: string,
  name: string,
): Promise<Layout | undefined> {
  const given = settings.labels?.fileColumn
  const table = await readAsGiven(join(dir, file), settings).catch(() => undefined)
  if (!table || table.columns.size < 2) return undefined
  const [fileColumn, ...rivals] = given === undefined ? rankFileColumns(table, media) : [given]
  // A file with one JSON object, such as COCO's, is a table of one row.
  if (fileColumn === undefined || (table.rows === 1 && file.endsWith('.json'))) return undefined
  const hasBoxes = [...table.columns.keys()].some((column) => BOX_COLUMN.test(column))
  const count = new Set(table.columns.get(fileColumn)?.first).size
  if (hasBoxes && (count < table.rows || !describeLabel(table, fileColumn).hasClasses)) return toBoxes(file)
  const notes = rivals
    .filter((column) => !LABEL_COLUMN.test(column))
    .map((column) => `check labels.fileColumn: the names of the files also fit ${JSON.stringify(column)}`)
  return {
    name,
    labels: { type: 'Table', file, fileColumn },
    table,
    notes,
    count: Math.min(count, media.length),
  }
}

/** Returns the column that is named like a label, or else the last that holds classes, or else the last. */
export function guessLabel(columns: readonly Profile[]): { label: Profile | undefined; isNamed: boolean } {
  const candidates = columns.filter(({ name }) => LABEL_COLUMN.test(name))
  // ESC-50 has each class as a number and as a name.
  const [first] = candidates
  const named =
    candidates.find(({ isNumeric, values }) => !isNumeric && values.size === first?.values.size) ?? first
  const label = named ?? columns.findLast(looksLikeClasses) ?? columns.at(-1)
  return { label, isNamed: named !== undefined }
}

function looksLikeClasses({ isNumeric, values }: Profile): boolean {
  return !isNumeric && values.size > 0 && 2 * values.size <= sum(values.values())
}

/** Returns the columns that name many of the files, the most likely first. An extension is the best evidence. */
function rankFileColumns(table: ColumnTable, media: readonly string[]): string[] {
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
