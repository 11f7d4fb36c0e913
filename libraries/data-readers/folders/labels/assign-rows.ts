// Gives each file its row of a label table. Rows without a file and files without a usable row are counted. A file
// whose rows disagree is skipped.
import { noteGap, prefixNote, toDetailed } from '#data-readers/table/notes.ts'
import { type SkipReason, countSkipped, sumSkipped } from '#federation/wire/reports/skipped.ts'

import type { FeatureTable } from '../../named-inputs.ts'
import { toArrayNames } from '../../table/arrays.ts'
import { IGNORED_CLASS } from '../../table/classes.ts'
import type { ProtectedUnit } from '../../table/row-keys.ts'
import type { Rows } from '../../table/table.ts'
import { checkWeights, isUsableWeight } from '../../table/weights.ts'
import { listIndices, pickRows } from '../../windows/select.ts'
import { selectColumns } from '../encoded-files.ts'
import type { Folder, LabeledFiles } from './labeled-files.ts'
import { NO_FILE, SEVERAL_FILES } from './name-matcher.ts'
import { noteCount } from '../skip-log.ts'

const NO_ROW = -1
const CONFLICT = -2
/** The match of an empty cell. Spreadsheets export their unused rows with empty cells. */
export const NO_NAME = -3

export interface LabelTable extends Rows {
  /** For each row: the index of its file, NO_FILE, SEVERAL_FILES, or NO_NAME if the row is blank. */
  readonly matches: Float64Array
  /** For each row: its group, or NaN. */
  readonly groupIds?: Float64Array
  /** The columns that the model takes. */
  readonly columns?: FeatureTable & Pick<Rows, 'arrays'>
}

export function labelByRows(folder: Folder, table: LabelTable): LabeledFiles {
  const { files, configuration, log } = folder
  Object.assign(log.skipped, sumSkipped([log.skipped, table.skipped]))
  const rows = assignRows(folder, table)
  if (configuration.protectedUnit && sharesFiles(table, configuration.protectedUnit))
    log.notes.unshift(noteGap('sharedName'))
  const lacksInput = createInputTest(folder, table)
  const labeled = listIndices(files.count, (index) => {
    const row = rows[index] as number
    const reason = findSkipReason(folder, table, row) ?? (lacksInput(row) ? 'missingValue' : undefined)
    if (reason) log.addUnlabeled(files.getName(index), reason)
    return !reason
  })
  const indices = dropWeightless(folder, labeled, (file) => table.weights?.[rows[file] as number] ?? 1)
  const kept = indices.map((index) => rows[index] as number)
  const labels = pickRows(table.features, table.rows, kept)
  const classes = configuration.labelClasses?.length
  return {
    indices,
    labelColumns: table.featureColumns,
    weights: table.weights && pickRows(table.weights, table.rows, kept),
    groups: table.groupIds && pickRows(table.groupIds, table.rows, kept),
    columns: table.columns && selectColumns(table.columns, kept),
    labels: classes === undefined ? labels : labels.map((label) => (label < classes ? label : IGNORED_CLASS)),
  }
}

/** Whether one unit's row or file makes the node skip that of another. */
function sharesFiles({ matches, groupIds }: LabelTable, { groupBy }: ProtectedUnit): boolean {
  const owners = new Map<number, number | undefined>()
  return matches.some((file, row) => {
    if (file < 0 || !groupBy) return file === SEVERAL_FILES
    if (Number.isNaN(groupIds?.[row])) return false
    if (!owners.has(file)) owners.set(file, groupIds?.[row])
    return owners.get(file) !== groupIds?.[row]
  })
}

/** Only a read for a protected unit leaves NaN in a required column. */
function createInputTest({ configuration }: Folder, { columns }: LabelTable): (row: number) => boolean {
  if (!columns || !configuration.protectedUnit) return () => false
  const optional = new Set(configuration.optionalColumns)
  const isRequired = toArrayNames(columns.featureColumns, columns.arrays).map((name) => !optional.has(name))
  return (row) => getRow(columns, row).some((value, column) => Number.isNaN(value) && isRequired[column])
}

function dropWeightless(
  { files, log, configuration }: Folder,
  labeled: Uint32Array,
  getWeight: (file: number) => number,
): Uint32Array {
  if (!configuration.protectedUnit)
    checkWeights(Float32Array.from(labeled, getWeight), configuration.weightColumn)
  const isUsable = (file: number): boolean => isUsableWeight(getWeight(file))
  for (const file of labeled)
    if (!isUsable(file)) log.add(files.getName(file), getWeight(file) === 0 ? 'zeroWeight' : 'missingValue')
  return labeled.filter(isUsable)
}

/** Returns each file's row, NO_ROW or CONFLICT. A row with labels replaces one that lacks some. */
function assignRows(
  { files, log, configuration: { featureColumns = [] } }: Folder,
  table: LabelTable,
): Int32Array {
  const rows = new Int32Array(files.count).fill(NO_ROW)
  for (const [row, file] of table.matches.entries()) {
    const known = rows[file] ?? NO_ROW
    if (file === NO_NAME) continue
    if (file < 0) countSkipped(log.skipped, 'unknownFile')
    else if (known === NO_ROW) rows[file] = row
    else if (known !== CONFLICT) {
      rows[file] = mergeRows(table, known, row)
      countSkipped(log.skipped, 'repeatedFile', Number(rows[file] !== CONFLICT))
    }
  }
  const count = (match: number): number => table.matches.filter((file) => file === match).length
  log.notes.push(
    ...noteCount(count(SEVERAL_FILES), 'rows of the label table whose name fits several files', 'list paths'),
    ...noteCount(count(NO_FILE), 'rows of the label table whose file is not in the data set'),
    // Inexact names of file and label columns are expected, because the default ones are spelled loosely.
    ...(table.notes ?? [])
      .filter((note) => [undefined, ...featureColumns].includes(toDetailed(note).inexactName))
      .map((note) => prefixNote('label table', note)),
  )
  return rows
}

function mergeRows(table: LabelTable, one: number, other: number): number {
  const first = getRow(table, one)
  const second = getRow(table, other)
  if (first.some(Number.isNaN)) return other
  if (second.some(Number.isNaN)) return one
  const isSame = (rows: Pick<Rows, 'features' | 'rows'>): boolean =>
    getRow(rows, one).join() === getRow(rows, other).join()
  const hasSameKeys = [table.weights, table.groupIds].every((values) =>
    Object.is(values?.[one], values?.[other]),
  )
  return hasSameKeys && isSame(table) && (!table.columns || isSame(table.columns)) ? one : CONFLICT
}

export function getRow({ features, rows }: Pick<Rows, 'features' | 'rows'>, row: number): Float32Array {
  const width = features.length / rows
  return features.subarray(row * width, (row + 1) * width)
}

function findSkipReason({ configuration }: Folder, table: LabelTable, row: number): SkipReason | undefined {
  if (row < 0) return row === NO_ROW ? 'noLabel' : 'conflictingLabel'
  const { labelClasses, ignoredLabels = [] } = configuration
  const labels = getRow(table, row)
  if (labels.some(Number.isNaN)) return 'noLabel'
  if (Number.isNaN(table.groupIds?.[row])) return 'missingGroup'
  return labelClasses && labels.includes(labelClasses.length + ignoredLabels.length)
    ? 'unknownLabel'
    : undefined
}
