// Holds the center's settings to the columns that the policy lists. The type of USES demands a row for every setting,
// so a new one cannot read a column unnoticed. Pure.
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { ALL_COLUMNS } from '#data-readers/table/column-rules.ts'
import { formatList } from '#util/text/shorten.ts'
import { Refusal } from '../refusal.ts'
import { listCalendarColumns } from '#data-readers/time/calendar.ts'

type Names = readonly (string | undefined)[]
type Uses = {
  readonly [Setting in keyof Required<DatasetConfiguration>]: (
    value: NonNullable<DatasetConfiguration[Setting]>,
    all: DatasetConfiguration,
  ) => Names
}

/** The setting reads no column, or only describes one that another setting reads. */
const none = (): Names => []

/** A derived column reads only the time column, which must be listed. */
const omitDerived = (names: readonly string[], { calendar }: DatasetConfiguration): Names =>
  names.filter((name) => !listCalendarColumns(calendar).includes(name))

const USES: Uses = {
  featureColumns: omitDerived,
  inputs: (inputs, all) => inputs.flatMap(({ columns = [] }) => omitDerived(columns, all)),
  labelColumns: (names, { unlabeled }) => (unlabeled ? [] : names),
  weightColumn: (name) => [name],
  time: ({ column, timeOfDayColumn }) => [column, timeOfDayColumn],
  groupBy: (names) => names,
  where: (values) => Object.keys(values),
  longForm: ({ tagColumn, valueColumn }) => [tagColumn, valueColumn],
  columns: (rules) => rules.map(({ name }) => name).filter((name) => name !== ALL_COLUMNS),
  // The new names must be listed too if they are read, because the reader skips an entry that matches no column.
  rename: (names) => Object.keys(names),
  labels: ({ fileColumn }) => [fileColumn],
  ahead: none,
  audio: none,
  augmentation: none,
  cacheBytes: none,
  calendar: none,
  collected: none,
  csv: none,
  featureCategories: none,
  featureSizes: none,
  files: none,
  fillSteps: none,
  frames: none,
  groupsFiles: none,
  ignoredLabels: none,
  image: none,
  inferableColumns: none,
  labelClasses: none,
  labelLimits: none,
  // The table of labels is checked as a data set of its own; see label-log.ts.
  labelsFrom: none,
  maximumBytes: none,
  maximumRows: none,
  minCellCount: none,
  minFilteredRows: none,
  missing: none,
  onlyFiles: none,
  optionalColumns: none,
  optionalLabels: none,
  otherCategory: none,
  padding: none,
  path: none,
  // The site refuses an assignment that sets `person` or `protectedUnit`.
  person: none,
  protectedUnit: none,
  reread: none,
  scaledLabels: none,
  sheet: none,
  splitsGroups: none,
  sqlite: none,
  stepSeconds: none,
  steps: none,
  stratified: none,
  unlabeled: none,
  window: none,
}

const MAX_NAMES = 5
export const LABEL_TABLES = new Set(['Table', 'LabelStudio', 'Parquet'])

export function checkColumns(
  dataset: string,
  listed: readonly string[],
  settings: DatasetConfiguration,
): void {
  const limit = `the site's policy lists the columns of data set ${dataset}`
  const problem = findUnnamedColumns(settings) ?? findDisguise(settings)
  if (problem) throw new Refusal(`${limit}, so ${problem}`)
  const allowed = new Set(listed)
  for (const setting of Object.keys(USES) as (keyof Uses)[]) {
    const others = listUses(setting, settings).filter((name) => !allowed.has(name))
    const quoted = [...new Set(others)].map((name) => JSON.stringify(name))
    if (quoted.length > 0)
      throw new Refusal(`${limit}, but not ${formatList(quoted, MAX_NAMES)} (${setting})`)
  }
}

export function listColumnUses(settings: DatasetConfiguration): { setting: keyof Uses; name: string }[] {
  return (Object.keys(USES) as (keyof Uses)[]).flatMap((setting) =>
    listUses(setting, settings).map((name) => ({ setting, name })),
  )
}

function listUses(setting: keyof Uses, settings: DatasetConfiguration): string[] {
  const value = settings[setting]
  return value === undefined
    ? []
    : USES[setting](value as never, settings).filter((name) => name !== undefined)
}

/** Without names, the readers take all columns, or look for usual ones. */
export function findUnnamedColumns(settings: DatasetConfiguration): string | undefined {
  const { labels, featureColumns, labelColumns, unlabeled, inputs } = settings
  if (!featureColumns && (!labels || inputs)) return "the EdgeModel's inputs must name their columns"
  if (!labels || !LABEL_TABLES.has(labels.type)) return undefined
  if (labels.fileColumn !== undefined && (unlabeled ?? labelColumns.length > 0)) return undefined
  return "the DeviceProfile's data set must have labels.fileColumn and labelColumns"
}

/** Finds a setting that can give a listed name to another column, or choose rows by another column's cells. */
function findDisguise(settings: DatasetConfiguration): string | undefined {
  const { csv: { header, skipLines, comment = '#' } = {}, rename = {} } = settings
  if (header ?? skipLines)
    return "csv.header and csv.skipLines are not allowed, because they can replace the file's column names"
  if (comment !== '#') return 'csv.comment must be #, because another one can select rows by their first cell'
  const read = new Set(listColumnUses({ ...settings, rename: undefined }).map(({ name }) => name))
  // The reader would then take a column whose name differs only in case or spaces.
  const moved = Object.keys(rename).find((name) => read.has(name) && rename[name] !== name)
  return moved && `rename must not change ${JSON.stringify(moved)}, which is also read under that name`
}
