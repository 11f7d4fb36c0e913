// Reads and cleans the time series that samples are built from. Single-row samples need no cleaning.
import type { Rows } from '../table/table.ts'
import { MismatchError } from '../table/errors.ts'
import { checkFiltered, minimumError } from '../table/row-filter.ts'
import { keepsRowsApart } from '../table/row-keys.ts'
import { resolveClockChanges } from './clock-changes.ts'
import { dropRows } from './drop-rows.ts'
import { dropDuplicates } from './duplicates.ts'
import { hashGroupIds, mergeSpellings } from './group-spelling.ts'
import { readWithGuesses } from './infer-settings.ts'
import { UNUSED, getTag, listTags } from './long-form.ts'
import { countFilteredPeople, identifyPeople, withPersonGroups } from './people.ts'
import { pivot } from './pivot.ts'
import type { SampleSettings } from './samples.ts'
import type { DataSource, RawTable, SourceSettings } from './data-source.ts'
import { combinesRows } from '../table/column-rules.ts'
import { listIndices } from './select.ts'
import { prepareWide } from './prepare.ts'
import { addCalendar, withoutCalendar } from './calendar-columns.ts'

type SeriesSettings = SourceSettings &
  SampleSettings & {
    readonly maximumBytes: number
    /** The rows get their labels by their group, so all its spellings must be one group. */
    readonly joinsByGroup?: boolean
  }

export interface Series {
  readonly rows: Rows
  /** See SampleSettings. */
  readonly mayLackValues: boolean
  /** By group number. Absent unless a split or a warning needs them. See `hashGroupIds`. */
  readonly groupIds?: Float64Array | undefined
  /** The person's id for each group number. Absent unless a site names the person's columns. */
  readonly personIds?: Float64Array | undefined
  /** Returns the groupBy cells of each group that has rows, by its number. */
  readonly listGroups: () => Map<number, readonly string[]>
}

export async function readSeries(source: DataSource, settings: SeriesSettings): Promise<Series> {
  if (!settings.calendar) return await readStored(source, settings)
  const series = await readStored(source, withoutCalendar(settings))
  return { ...series, rows: addCalendar(series.rows, settings) }
}

async function readStored(source: DataSource, settings: SeriesSettings): Promise<Series> {
  // A collector writes one row per device and time, in UTC, so no cleaning is needed.
  if (settings.collected) {
    const raw = await source.read(withPersonGroups(settings))
    return withGroups({ rows: raw.table, mayLackValues: true }, raw)
  }
  checkLongForm(settings)
  const hasWindows = (settings.window?.rows ?? 1) + (settings.ahead ?? 0) > 1
  const isSeries = hasWindows || combinesRows(settings)
  const raw = await readWithGuesses(source, withPersonGroups(settings), isSeries).catch((error: unknown) => {
    throw settings.minFilteredRows === undefined ? error : minimumError(settings.minFilteredRows)
  })
  await checkKept(source, raw, settings)
  if (raw.settings.longForm) checkLongTable(raw)
  const { longForm } = raw.settings
  const groupIds = identifyGroups(raw, settings, hasWindows)
  // In wide form, the keys only order the samples. In long form, they decide which lines form a sample.
  const timed = keepsRowsApart(settings) && !longForm ? raw.table : reconcileKeys(raw, settings, isSeries)
  if (!longForm) return withGroups({ ...cleanWide(timed, settings, hasWindows), groupIds }, raw)
  const unused = new Uint8Array(timed.rows).map((_, row) => Number(getTag(timed, row) === UNUSED))
  const rows = pivot(dropRows(timed, unused, 'unusedTag'), { ...settings, longForm })
  return withGroups({ rows, mayLackValues: true, groupIds }, raw)
}

function withGroups(series: Omit<Series, 'listGroups'>, raw: RawTable): Series {
  const { groupBy = [], groupNumbers } = raw.settings
  const listGroups = (): Map<number, readonly string[]> => {
    const cells = groupNumbers.listGroupCells(groupBy)
    return new Map([...new Set(series.rows.groups)].map((group) => [group, cells[group] ?? []]))
  }
  return { ...series, personIds: identifyPeople(raw), listGroups }
}

function identifyGroups(
  { settings: { groupBy = [], groupNumbers } }: RawTable,
  settings: SeriesSettings,
  hasWindows: boolean,
): Series['groupIds'] {
  const needsIds = settings.protectedUnit?.groupBy ?? settings.splitsGroups ?? !hasWindows
  if (!settings.groupBy || !needsIds) return undefined
  // Leave out the `person` columns. With groupBy [ward], the split must keep all patients of a ward together.
  const own = settings.person && new Set(settings.groupBy).size
  return hashGroupIds(groupNumbers.listGroupCells(groupBy).map((cells) => cells.slice(0, own)))
}

async function checkKept(source: DataSource, raw: RawTable, settings: SeriesSettings): Promise<void> {
  const { where, protectedUnit, minFilteredRows: minimum } = settings
  if (!where || protectedUnit) return
  checkFiltered(countKept(raw), raw.table.skipped, minimum)
  if (!settings.person || minimum === undefined) return
  const { kept, filtered } = await countFilteredPeople(source, settings)
  // Count dropped rows that have no person id as one person, because a count of 0 would pass the check.
  checkFiltered(kept, { filtered: filtered || Math.sign(raw.table.skipped?.filtered ?? 0) }, minimum)
}

function countKept({ table, settings }: RawTable): number {
  if (!settings.longForm) return table.rows
  return (
    listIndices(table.rows, (row) => getTag(table, row) !== UNUSED).length - (table.skipped?.filtered ?? 0)
  )
}

function cleanWide(table: Rows, settings: SeriesSettings, hasWindows: boolean): Omit<Series, 'listGroups'> {
  // Within a step, equal rows may be separate events.
  const rows = hasWindows && !settings.stepSeconds ? dropDuplicates(table) : table
  const mayLackValues = (settings.columns ?? settings.stepSeconds) !== undefined
  return { rows: mayLackValues ? prepareWide(rows, settings) : rows, mayLackValues }
}

/** Corrects group ids and times by comparing rows with each other. */
function reconcileKeys(raw: RawTable, settings: SeriesSettings, isSeries: boolean): Rows {
  const { longForm, groupNumbers, groupBy = [] } = raw.settings
  const needsOrder = isSeries || longForm !== undefined
  const grouped =
    needsOrder || settings.joinsByGroup
      ? mergeSpellings(raw.table, groupNumbers.listGroupCells(groupBy))
      : raw.table
  const getSeries = longForm ? getTagSeries(grouped, settings) : (row: number) => grouped.groups?.[row] ?? 0
  const changes = longForm
    ? raw.clockChanges.filter(({ row }) => getTag(grouped, row) !== UNUSED)
    : raw.clockChanges
  return resolveClockChanges(grouped, changes, { getSeries, needsOrder })
}

function checkLongForm({ longForm, featureColumns, time }: SeriesSettings): void {
  if (longForm && !featureColumns)
    throw new MismatchError(
      "it is in long form; name the tags that the model takes in the EdgeModel's inputs",
    )
  if (longForm && !time)
    throw new MismatchError("it is in long form; name the timestamp column in the data set's time")
}

/** The long form may have been inferred, so the manifest's rules have not excluded these. */
function checkLongTable({ settings, table }: RawTable): void {
  if (settings.weightColumn !== undefined)
    throw new MismatchError('it is in long form, where several lines form a row; remove weightColumn')
  if (table.arrays)
    throw new MismatchError('it is in long form, where the label cannot be an array; name its elements')
}

function getTagSeries(long: Rows, settings: SeriesSettings): (row: number) => number {
  const tags = listTags(settings).length + 1
  return (row) => (long.groups?.[row] ?? 0) * tags + getTag(long, row) - UNUSED
}
