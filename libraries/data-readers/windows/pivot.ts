// Pivots long form (time, tag, value) into a wide table. Each tag becomes a column, and each (group, time) pair becomes
// a row. Missing values are NaN, unless the data set's columns hold them.
import { formatList } from '#util/text/shorten.ts'
import type { Rows } from '../table/table.ts'
import { MismatchError, UnreadableError } from '../table/errors.ts'
import { quote } from '../table/diagnosis.ts'
import { areEqual } from './duplicates.ts'
import { INPUT, LABEL, LONG_WIDTH, type LongForm, getTag, listTags } from './long-form.ts'
import { withReport } from '../table/report.ts'
import { checkSize } from './size-limit.ts'
import { combinesRows } from '../table/column-rules.ts'
import { type Placement, planPlacement } from './placement.ts'
import { getStepSeconds, ReadingColumns, type StepSettings } from './reading-columns.ts'
import { combineRows, type Readings } from './steps.ts'

export interface PivotSettings extends StepSettings {
  readonly longForm: LongForm
}

const TOLERATED_SHARE = 0.1
const MAX_NAMES = 10
const ALIGN =
  "if tags are recorded at different moments, set longForm.stepSeconds to the interval in which each has a value; if they are written only on change, set or raise carryForwardSeconds in the data set's columns"
const GROUP = 'name the device id column in groupBy'

/** `long` must have no unused tags. Its `labels` are set only if the labels are separate columns. */
export function pivot(long: Rows, settings: PivotSettings): Rows {
  const { featureColumns = [], labelColumns, maximumBytes } = settings
  const noted = withReport(long, { notes: checkTags(long, settings) })
  const placement = planPlacement(long, getStepSeconds(settings))
  const rows = placement.times.length
  const width = featureColumns.length + labelColumns.length
  checkSize(
    rows * width,
    maximumBytes,
    (size) => `its ${rows} times with ${width} tags need ${size}; ${ALIGN}`,
  )
  const columns = new ReadingColumns(featureColumns, labelColumns, settings)
  const wide = combineRows(
    { ...noted, featureColumns },
    { placement, columns, readings: listReadings(long, settings) },
    settings,
  )
  // Several values in a step are then expected, and none is lost.
  if (combinesRows(settings)) return withReport(wide, { notes: checkAlignment(wide, settings) })
  const { replaced, conflicts } = countReplaced(long, placement, width)
  const conflict = `${conflicts} of its ${long.rows} values conflict with another row that has the same time and tag`
  if (conflicts > Math.ceil(long.rows * TOLERATED_SHARE) && !settings.protectedUnit)
    throw new UnreadableError(`${conflict}; ${GROUP}`)
  const notes = [
    ...(conflicts > 0 ? [`${conflict}, and the last one is used`] : []),
    ...noteOtherLabels(long, placement),
    ...checkAlignment(wide, settings),
  ]
  return withReport(wide, { skipped: { duplicateTime: replaced }, notes })
}

function checkTags(long: Rows, settings: PivotSettings): string[] {
  const found = new Set<number>()
  for (let row = 0; row < long.rows; row++) found.add(getTag(long, row))
  // A device may lack a sensor whose values the model imputes.
  const optional = new Set(found.size > 0 ? settings.optionalColumns : [])
  const tags = listTags(long.labels.length > 0 ? { ...settings, labelColumns: [] } : settings)
  const absent = tags.filter((name, index) => !found.has(index) && !optional.has(name))
  if (absent.length === 0) return []
  const names = formatList(absent.map(quote), MAX_NAMES)
  const message = `column ${quote(settings.longForm.tagColumn)} has no tag ${names}; use the data set's rename to map tags to the expected names`
  if (settings.protectedUnit) return [message]
  throw new MismatchError(message)
}

function listReadings(long: Rows, settings: PivotSettings): Readings {
  const { featureColumns = [], labelColumns } = settings
  const labelWidth = long.labels.length / long.rows
  const names = labelWidth > 0 ? featureColumns : [...featureColumns, ...labelColumns]
  const byName = Map.groupBy(names.keys(), (column) => names[column])
  const columnsOfTag = listTags(settings).map((name) => byName.get(name) ?? [])
  return (row, add) => {
    for (const column of columnsOfTag[getTag(long, row)] ?? [])
      add(
        column,
        long.features[row * LONG_WIDTH + (column < featureColumns.length ? INPUT : LABEL)] as number,
      )
    for (let at = 0; at < labelWidth; at++)
      add(names.length + at, long.labels[row * labelWidth + at] as number)
  }
}

/** Returns a note if labels conflict at one timestamp. A label that changes within a time step is normal. */
function noteOtherLabels({ labels, rows, times }: Rows, { sources, targets }: Placement): string[] {
  const width = labels.length / rows
  let count = 0
  for (let at = 1; at < sources.length; at++) {
    const before = sources[at - 1] as number
    const row = sources[at] as number
    const isSameTime = targets[at - 1] === targets[at] && times?.[before] === times?.[row]
    if (isSameTime && !areEqual(labels, width, before, row)) count += 1
  }
  return count > 0
    ? [`${count} rows have the same time as another row but a different label, and the last one is used`]
    : []
}

/** Counts values overwritten by a later value of the same tag, and conflicts (different values at one time). */
function countReplaced(
  long: Rows,
  { sources, targets }: Placement,
  tags: number,
): { replaced: number; conflicts: number } {
  const lastPlaces = new Int32Array(tags).fill(-1)
  const counts = { replaced: 0, conflicts: 0 }
  const differ = (one: number, other: number): boolean =>
    [INPUT, LABEL].some(
      (part) => !Object.is(long.features[one * LONG_WIDTH + part], long.features[other * LONG_WIDTH + part]),
    )
  for (let at = 0; at < sources.length; at++) {
    const row = sources[at] as number
    const last = lastPlaces[getTag(long, row)] as number
    lastPlaces[getTag(long, row)] = at
    if (targets[last] !== targets[at]) continue
    const before = sources[last] as number
    counts.replaced += 1
    if (long.times?.[before] === long.times?.[row] && differ(before, row)) counts.conflicts += 1
  }
  return counts
}

/** Throws if no row has all required tags, and returns a note if many rows are incomplete. */
function checkAlignment(
  { rows, features, labels, featureColumns }: Rows,
  { optionalColumns, ahead, protectedUnit }: PivotSettings,
): string[] {
  const optional = new Set(optionalColumns)
  const isOptional = featureColumns.map((name) => optional.has(name))
  const width = featureColumns.length
  const labelWidth = labels.length / rows
  let complete = 0
  let usable = 0
  for (let row = 0; row < rows; row++) {
    const { present, lacking } = countValues(features, row, isOptional)
    if (present === width) complete += 1
    if (present > 0 && lacking === 0 && (ahead !== undefined || !Number.isNaN(labels[row * labelWidth])))
      usable += 1
  }
  if (usable === 0 && !protectedUnit)
    throw new MismatchError(
      `none of its ${rows} times has a value of every tag that the model needs; ${ALIGN}`,
    )
  const incomplete = rows - complete
  return incomplete > rows * TOLERATED_SHARE
    ? [`${incomplete} of ${rows} times lack a value of some input; ${ALIGN}`]
    : []
}

function countValues(
  features: Float32Array,
  row: number,
  isOptional: readonly boolean[],
): { present: number; lacking: number } {
  const counts = { present: 0, lacking: 0 }
  for (let column = 0; column < isOptional.length; column++) {
    if (!Number.isNaN(features[row * isOptional.length + column])) counts.present += 1
    else if (!isOptional[column]) counts.lacking += 1
  }
  return counts
}
