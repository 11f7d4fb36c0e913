// Reads a table of file names and labels, in any format that data sets may have.
import { countOf } from '#util/text/count.ts'
import { join } from 'node:path'

import { toDetailed } from '#data-readers/table/notes.ts'

import { readRows } from '../../formats/read.ts'
import type { FeatureTable } from '../../named-inputs.ts'
import { hashNumbers } from '../../independent-split.ts'
import { measureFeatures } from '../../read.ts'
import { quote } from '../../table/diagnosis.ts'
import { MismatchError, UnreadableError } from '../../table/errors.ts'
import { KeyColumn } from '../../table/key-column.ts'
import { noteCutLists, withReport } from '../../table/report.ts'
import { createGroupTest, isNoId } from '../../table/row-keys.ts'
import type { Rows } from '../../table/table.ts'
import { takeWeights, withWeightColumn } from '../../table/weights.ts'
import { hashGroupIds } from '../../windows/group-spelling.ts'
import { listIndices, pickRows } from '../../windows/select.ts'
import { type Folder, type LabeledFiles, rethrowFor } from './labeled-files.ts'
import { NO_FILE, NameMatcher, SEVERAL_FILES } from './name-matcher.ts'
import type { TableSettings } from '../../table/settings.ts'
import { getRow, labelByRows, type LabelTable, NO_NAME } from './assign-rows.ts'

/** Tried in order. Column names ignore case, spaces, - and _. */
export const FILE_COLUMNS = [
  'filepath',
  'path',
  'filename',
  'file',
  'fname',
  'imagepath',
  'imagename',
  'image',
  'imageid',
  'img',
  'audiopath',
  'audio',
  'wav',
  'name',
  'id',
]
export const LABEL_COLUMNS = ['label', 'labels', 'class', 'classname', 'category', 'target']

interface Columns {
  readonly file: string
  readonly labels: readonly string[]
}

/** A file of labels, and the way in which it names the samples' files. */
interface LabelFile {
  /** Names it in messages. */
  readonly title: string
  readonly path: string
  readonly toRows?: TableSettings['toRows']
  readonly matcher: Pick<NameMatcher, 'match' | 'matchBaseName'>
}

/** A folder with a way to read columns of its labels. */
export interface Source extends Folder {
  readonly read: (columns: Partial<TableSettings>) => Promise<Rows>
}

export async function labelByTable(folder: Folder): Promise<LabeledFiles> {
  const path = folder.configuration.labels?.file ?? ''
  return await labelByFile(folder, {
    title: `labels.file ${path}`,
    path,
    matcher: new NameMatcher(folder.files),
  })
}

export async function labelByFile(
  folder: Folder,
  { title, path, toRows, matcher }: LabelFile,
): Promise<LabeledFiles> {
  const { root, configuration } = folder
  const { csv, sheet, missing, rename, reread } = configuration
  const settings = { csv, sheet, missing, rename, toRows, grows: reread === 'EachRound', labelColumns: [] }
  const read: Source['read'] = (columns) =>
    readRows(join(root, path), { ...settings, ...columns }, configuration)
  return labelByRows(folder, await readLabelTable({ ...folder, read }, matcher).catch(rethrowFor(title)))
}

async function readLabelTable(folder: Source, matcher: LabelFile['matcher']): Promise<LabelTable> {
  const { files, log, configuration } = folder
  const columns = await findColumns(folder)
  const table = await readMatches(folder, columns, (cell) => matcher.match(cell))
  // One row could decide how all others are matched.
  if (configuration.protectedUnit || table.matches.some((match) => match >= 0)) return table
  const byName = await readMatches(folder, columns, (cell) => matcher.matchBaseName(cell))
  if (byName.matches.some((match) => match >= 0)) {
    log.notes.push('no path in the label table exists, so its rows are matched by file name alone')
    return byName
  }
  const remedy = byName.matches.includes(SEVERAL_FILES)
    ? 'its names fit several files: list paths'
    : `check ${configuration.labels?.fileColumn ? '' : 'or set '}labels.fileColumn, and files`
  throw new MismatchError(
    `column ${quote(columns.file)} has ${countOf(table.rows, 'row')}, but names none of the ${files.count} files; ${remedy}`,
  )
}

/** Reads the labels as optional features, so that an empty or unknown label skips its file instead of the table. */
export async function readLabels(
  { read, configuration }: Source,
  labels: readonly string[],
  extraKeys?: KeyColumn[],
): Promise<Rows> {
  const { labelClasses, ignoredLabels = [], weightColumn } = configuration
  const categories = labelClasses && [...labelClasses, ...ignoredLabels.map(String)]
  const names = withWeightColumn(labels, weightColumn)
  const rows = await read({
    ...getUnitSettings(configuration),
    featureColumns: names,
    optionalColumns: names,
    extraKeys,
    otherCategory: true,
    featureCategories: categories && Object.fromEntries(labels.map((name) => [name, categories])),
  })
  return takeWeights(rows, 'features', weightColumn)
}

/** All reads of a table must have the same rows, so a bad cell becomes NaN. Its file is skipped later. */
function getUnitSettings({ protectedUnit, featureColumns }: Folder['configuration']): Partial<TableSettings> {
  if (!protectedUnit) return {}
  return { protectedUnit, keepsInvalidCells: true, optionalColumns: featureColumns }
}

export async function readInputs(
  { read, configuration }: Source,
  extraKeys?: KeyColumn[],
): Promise<Rows & FeatureTable> {
  const { path, featureColumns, optionalColumns, featureCategories, padding } = configuration
  const rows = noteCutLists(
    await read({
      featureColumns,
      optionalColumns,
      featureCategories,
      padding,
      extraKeys,
      ...getUnitSettings(configuration),
    }),
  )
  return { ...rows, path, ...measureFeatures(rows, configuration) }
}

async function readMatches(
  folder: Source,
  { file, labels }: Columns,
  match: (cell: string) => number,
): Promise<LabelTable> {
  const createKey = (): KeyColumn => createKeyColumn(file, (cell) => (cell === '' ? NO_NAME : match(cell)))
  const key = createKey()
  const toGroupId = createGroupIds(folder.configuration)
  const groupKeys = folder.configuration.groupBy?.map((name) => createKeyColumn(name, toGroupId)) ?? []
  const read = await readLabels(folder, labels, [key, ...groupKeys])
  const rows = { ...read, ...(groupKeys.length > 0 && { groupIds: combineIds(groupKeys, read.rows) }) }
  const hasLabel = (row: number): boolean => !getRow(rows, row).every(Number.isNaN)
  const named = key.values(rows.rows)
  const matches = named.map((found, row) => (found === NO_NAME && hasLabel(row) ? NO_FILE : found))
  if (!folder.configuration.inputs) return { ...rows, matches }
  const columns = await readInputColumns(folder, createKey(), named)
  const known = new Set(rows.notes?.map((note) => toDetailed(note).text))
  const notes = columns.notes?.filter((note) => !known.has(toDetailed(note).text))
  return { ...withReport(rows, { notes }), matches, columns }
}

/**
 * Reads the table again, because the model's columns follow the rules of any table: a bad cell fails the data set.
 * @param named the file of each row in the first read
 */
async function readInputColumns(
  folder: Source,
  key: KeyColumn,
  named: Float64Array,
): Promise<Rows & FeatureTable> {
  const rows = await readInputs(folder, [key])
  const again = key.values(rows.rows)
  // Whether a blank row is dropped depends on the columns, so only the rows with a name correspond.
  const candidates = listIndices(rows.rows, (row) => again[row] !== NO_NAME).values()
  const own = Uint32Array.from(named, (file) =>
    file === NO_NAME ? 0 : (candidates.next().value ?? rows.rows),
  )
  if (named.some((file, row) => file !== NO_NAME && file !== again[own[row] as number]))
    throw new UnreadableError('it changed while it was read; replace it by renaming a complete file')
  return {
    ...rows,
    rows: own.length,
    features: pickRows(rows.features, rows.rows, own),
  }
}

/** An empty cell skips its file instead of its row, so that all reads of the table have the same rows. */
function createGroupIds(configuration: Folder['configuration']): (cell: string) => number {
  const hasGroup = createGroupTest(configuration)
  const toId = (cell: string): string[] => (configuration.person && isNoId(cell) ? [] : [cell])
  return (cell) => (hasGroup(cell) ? (hashGroupIds([toId(cell)])[0] as number) : NaN)
}

function combineIds(keys: readonly KeyColumn[], rows: number): Float64Array {
  const columns = keys.map((key) => key.values(rows))
  return new Float64Array(rows).map((_, row) => {
    const ids = Float64Array.from(columns, (values) => values[row] as number)
    return ids.includes(NaN) ? NaN : hashNumbers(ids)
  })
}

function createKeyColumn(name: string, parse: (cell: string) => number): KeyColumn {
  return new KeyColumn(name, parse, () => ({ what: 'is not a file name', remedies: [] }))
}

async function findColumns(folder: Source): Promise<Columns> {
  const { labels, labelColumns } = folder.configuration
  const header = "; if the table has no header, name its columns in the data set's csv.header"
  const file = labels?.fileColumn ?? (await findColumn(folder, FILE_COLUMNS, labelColumns))
  if (file === undefined)
    throw new MismatchError(
      `no column has a name such as file, path or image; set labels.fileColumn${header}`,
    )
  // An id may number the rows, and then matches numbered files by chance.
  if (file === 'id' && labels?.fileColumn === undefined)
    folder.log.notes.push(
      'the label table\'s column "id" is taken for the file names; set labels.fileColumn to confirm or change this',
    )
  return { file, labels: await findLabelColumns(folder, [file]) }
}

export async function findLabelColumns(folder: Source, taken: readonly string[]): Promise<readonly string[]> {
  const { unlabeled, labelColumns } = folder.configuration
  if (unlabeled) return []
  if (labelColumns.length > 0) return labelColumns
  // Label Studio's templates name their control choice. A column such as label may have been imported with the files.
  const names =
    folder.configuration.labels?.type === 'LabelStudio' ? ['choice', ...LABEL_COLUMNS] : LABEL_COLUMNS
  const label = await findColumn(folder, names, taken)
  if (label === undefined)
    throw new MismatchError("no column has a name such as label or class; set the data set's labelColumns")
  return [label]
}

/** Each probe stops at the column's first cell. Other errors are left to the real read. */
async function findColumn(folder: Source, names: readonly string[], taken: readonly string[]) {
  const stop = (): never => {
    throw new UnreadableError('probe found the column')
  }
  for (const name of names.filter((candidate) => !taken.includes(candidate))) {
    const probe = folder.read({ featureColumns: [], extraKeys: [createKeyColumn(name, stop)] })
    if (!((await probe.catch((error: unknown) => error)) instanceof MismatchError)) return name
  }
  return undefined
}
