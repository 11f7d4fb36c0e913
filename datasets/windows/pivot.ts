// Pivots long form (time, tag, value) into a wide table. Each tag becomes a column, and each (group, time) pair becomes
// a row. Missing values are NaN: nothing is interpolated or carried forward.
import { formatList } from '#lib/text/shorten.ts'
import type { Rows } from '../table/table.ts'
import type { TableSettings } from '../table/settings.ts'
import { MismatchError, UnreadableError } from '../table/errors.ts'
import { quote } from '../table/diagnosis.ts'
import { areEqual } from './duplicates.ts'
import { INPUT, LABEL, LONG_WIDTH, type LongForm, getTag, listTags } from './long-form.ts'
import { withReport } from '../table/report.ts'
import { sortRows } from './row-order.ts'
import { checkSize } from './size-limit.ts'

export interface PivotSettings extends TableSettings {
  readonly longForm: LongForm
  readonly maximumBytes: number
  readonly ahead?: number | undefined
}

/** The sorted long-form rows. Each one is paired with its row in the wide table. */
interface Placement {
  readonly sources: Uint32Array
  readonly targets: Uint32Array
  /** One per wide row. */
  readonly times: Float64Array
  readonly groups: Uint32Array
}

const TOLERATED_SHARE = 0.1
const MAX_NAMES = 10
const ALIGN =
  'if tags are recorded at different moments, set longForm.stepSeconds to the interval in which each has a value'
const GROUP = 'name the device id column in groupBy'

/** `long` must have no unused tags. Its `labels` are set only if the labels are separate columns. */
export function pivot(long: Rows, settings: PivotSettings): Rows {
  const { featureColumns = [], labelColumns, longForm, maximumBytes } = settings
  checkTags(long, settings)
  const placement = planPlacement(long, longForm)
  const rows = placement.times.length
  const width = featureColumns.length + labelColumns.length
  checkSize(
    rows * width,
    maximumBytes,
    (size) => `its ${rows} times with ${width} tags need ${size}; ${ALIGN}`,
  )
  const features = spread(long, placement, { settings, columns: featureColumns, part: INPUT })
  const labels =
    long.labels.length > 0
      ? lastLabels(long, placement)
      : spread(long, placement, { settings, columns: labelColumns, part: LABEL })
  const wide = {
    ...long,
    rows,
    featureColumns,
    features,
    labels,
    times: placement.times,
    ...(long.groups && { groups: placement.groups }),
  }
  const { replaced, conflicts } = countReplaced(long, placement, width)
  const conflict = `${conflicts} of its ${long.rows} values conflict with another row that has the same time and tag`
  if (conflicts > Math.ceil(long.rows * TOLERATED_SHARE)) throw new UnreadableError(`${conflict}; ${GROUP}`)
  const notes = [
    ...(conflicts > 0 ? [`${conflict}, and the last one is used`] : []),
    ...noteOtherLabels(long, placement),
    ...checkAlignment(wide, settings),
  ]
  return withReport(wide, { skipped: { duplicateTime: replaced }, notes })
}

function checkTags(long: Rows, settings: PivotSettings): void {
  const found = new Set<number>()
  for (let row = 0; row < long.rows; row++) found.add(getTag(long, row))
  // A device may lack a sensor whose values the model imputes.
  const optional = new Set(found.size > 0 ? settings.optionalColumns : [])
  const tags = listTags(long.labels.length > 0 ? { ...settings, labelColumns: [] } : settings)
  const absent = tags.filter((name, index) => !found.has(index) && !optional.has(name))
  if (absent.length === 0) return
  const names = formatList(absent.map(quote), MAX_NAMES)
  const message = `column ${quote(settings.longForm.tagColumn)} has no tag ${names}; use the data set's rename to map tags to the expected names`
  throw new MismatchError(message)
}

function planPlacement(long: Rows, { stepSeconds }: LongForm): Placement {
  const order = sortRows(long.rows, long)
  const step = stepSeconds && stepSeconds * 1000
  const [targets, groups, times] = [
    new Uint32Array(long.rows),
    new Uint32Array(long.rows),
    new Float64Array(long.rows),
  ]
  let last = -1
  for (let at = 0; at < long.rows; at++) {
    const exact = order.times[at] as number
    const time = step ? startOfStep(exact, step) : exact
    const group = long.groups?.[order.rows[at] as number] ?? 0
    if (time !== times[last] || group !== groups[last]) {
      last += 1
      times[last] = time
      groups[last] = group
    }
    targets[at] = last
  }
  return { sources: order.rows, targets, times: times.slice(0, last + 1), groups: groups.slice(0, last + 1) }
}

/** float64 rounds some times down, such as 2.01 s. The epsilon keeps them out of the previous step. */
function startOfStep(time: number, step: number): number {
  return Math.floor((time + 2 * Number.EPSILON * Math.abs(time)) / step) * step
}

function spread(
  long: Rows,
  { sources, targets, times }: Placement,
  { settings, columns, part }: { settings: PivotSettings; columns: readonly string[]; part: number },
): Float32Array {
  const byName = Map.groupBy(columns.keys(), (column) => columns[column])
  const columnsOfTag = listTags(settings).map((name) => byName.get(name) ?? [])
  const values = new Float32Array(times.length * columns.length).fill(NaN)
  for (let at = 0; at < sources.length; at++) {
    const row = sources[at] as number
    const value = long.features[row * LONG_WIDTH + part] as number
    if (Number.isNaN(value)) continue
    for (const column of columnsOfTag[getTag(long, row)] ?? [])
      values[(targets[at] as number) * columns.length + column] = value
  }
  return values
}

function lastLabels({ labels, rows }: Rows, { sources, targets, times }: Placement): Float32Array {
  const width = labels.length / rows
  const values = new Float32Array(times.length * width)
  for (const [at, row] of sources.entries())
    values.set(labels.subarray(row * width, (row + 1) * width), (targets[at] as number) * width)
  return values
}

/** Returns a note if labels conflict at one timestamp. A label that changes within a time step is normal. */
function noteOtherLabels({ labels, rows, times }: Rows, { sources, targets }: Placement): string[] {
  const width = labels.length / rows
  let count = 0
  for (let at = 1; at < sources.length; at++) {
    const [before, row] = [sources[at - 1] as number, sources[at] as number]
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
  { optionalColumns, ahead }: PivotSettings,
): string[] {
  const optional = new Set(optionalColumns)
  const isOptional = featureColumns.map((name) => optional.has(name))
  const [width, labelWidth] = [featureColumns.length, labels.length / rows]
  let [complete, usable] = [0, 0]
  for (let row = 0; row < rows; row++) {
    const { present, lacking } = countValues(features, row, isOptional)
    if (present === width) complete += 1
    if (present > 0 && lacking === 0 && (ahead !== undefined || !Number.isNaN(labels[row * labelWidth])))
      usable += 1
  }
  if (usable === 0)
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
