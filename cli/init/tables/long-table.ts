// Describes a long table, which has one row per time and tag, if --label names one of its tags. It only sorts the cells
// by tag. The nodes' reader makes the samples, and counts them.
import { type ColumnTable, listSteps, toCells } from '#data-readers/cells/table.ts'
import { renameColumns, toLooseName } from '#data-readers/table/match-columns.ts'
import { VALUE_COLUMNS } from '#data-readers/windows/infer-settings.ts'
import {
  describeOrder,
  findClock,
  findSeries,
  getQuantile,
  type Order,
  type OrderRequest,
  protectSeries,
} from '../columns/order.ts'
import type { RowProfile } from '../columns/profile.ts'
import { findColumn } from '../columns/target.ts'
import { type DatasetFields, note, type Remark } from '../decisions.ts'
import { markKept } from '../files/filter-rows.ts'

export interface LongColumns {
  readonly tag: RowProfile
  readonly value: RowProfile
}

export interface LongTable {
  readonly order: Order
  readonly fields: DatasetFields
  readonly remark: Remark
}

/** WinCC writes VarValue. */
const VALUE_NAMES = [...VALUE_COLUMNS, 'varvalue']
/** Home Assistant writes these for an entity of any kind. */
const MARKERS = ['unavailable', 'unknown']
const ROUND_STEPS = [86_400, 3600, 900, 300, 60, 10, 1]
const DAY_SECONDS = 86_400
/** A tag is regular if `share` of its intervals are within one part in `jitterParts` of the median. */
const REGULAR = { share: 0.8, jitterParts: 10 }
/** A round step may differ from a regular interval by one part in this many. */
const ROUNDING_PARTS = 50
/** A reading is held, and a step may last, for this many usual intervals. */
const MAX_INTERVALS = 1.5

/** Returns undefined for a wide table. */
export function findLongColumns(
  columns: readonly RowProfile[],
  label: string | undefined,
  { longForm: { tagColumn, valueColumn } = {}, rename }: OrderRequest['settings'],
): LongColumns | undefined {
  const find = (field: string, name?: string): RowProfile | undefined =>
    name === undefined ? undefined : findColumn(`--set longForm.${field}`, name, columns)
  const isTag = label !== undefined && !columns.some(({ name }) => toLooseName(name) === toLooseName(label))
  // A numbered tag also occurs among the rows' ids and values, which have more different cells.
  const [guess] = columns
    .filter(
      ({ values, isNumeric }) =>
        isTag && (values.size > 1 || !isNumeric) && renameColumns([...values.keys()], rename).includes(label),
    )
    .sort((one, other) => one.values.size - other.values.size)
  const tag = find('tagColumn', tagColumn) ?? guess
  // Without times, a label that is a value somewhere is more likely a mistake.
  const hasTimes = columns.some(({ kind }) => kind === 'time' || kind === 'clock')
  const numbers = columns.filter((column) => hasTimes && column.kind === 'number' && column !== tag)
  const value =
    find('valueColumn', valueColumn) ??
    columns.find(({ name }) => VALUE_NAMES.includes(toLooseName(name))) ??
    numbers.sort((one, other) => other.values.size - one.values.size)[0]
  return tag && value && { tag, value }
}

/** Returns a column for each tag. Their cells do not form rows. */
export function sortByTag(
  long: ColumnTable,
  { tag, value }: LongColumns,
  settings: OrderRequest['settings'],
): ColumnTable {
  const { columns, ...table } = long
  const [tags = [], values = []] = [tag, value].map(({ name }) => columns.get(name)?.first)
  const isKept = markKept(long, settings)
  const cells = values.map((text, row) => (MARKERS.includes(text) || isKept?.[row] === false ? '' : text))
  const byTag = [
    ...renameTags(
      Map.groupBy(cells, (_, row) => tags[row] ?? ''),
      settings,
    ),
  ].filter(([name]) => name !== '')
  const rows = byTag.reduce((most, [, { length }]) => Math.max(most, length), 0)
  return {
    ...table,
    rows,
    columns: new Map(byTag.map(([name, own]) => [name, { ...toCells(own), unit: value.unit }])),
  }
}

function renameTags<Value>(
  byTag: ReadonlyMap<string, Value>,
  { rename }: OrderRequest['settings'],
): Map<string, Value> {
  const names = renameColumns([...byTag.keys()], rename)
  return new Map([...byTag.values()].map((value, at) => [names[at] ?? '', value]))
}

interface LongRequest extends Pick<OrderRequest, 'group' | 'settings' | 'epsilon'> {
  readonly label?: string | undefined
  /** The tags whose values vary. The others, such as a logger's own events, do not set the pace. */
  readonly tags: readonly string[]
}

export function describeLongTable(
  columns: readonly RowProfile[],
  { tag, value }: LongColumns,
  { label, tags, ...request }: LongRequest,
): LongTable {
  const others = columns.filter(({ name }) => name !== tag.name && name !== value.name)
  const clock = findClock(others, true, request.settings.time)
  if (!clock)
    throw new Error(
      `the table has a row for each value of ${JSON.stringify(tag.name)}, but no column of times; name it with --set time.column=NAME, and its notation with time.format or time.pattern`,
    )
  const { groups, warnings } = protectSeries(others, findSeries(others, clock, request, [tag]), request)
  const series = renameTags(listSeries(clock.times, tag, groups), request.settings)
  const paces = new Map(tags.map((name) => [name, measurePace(series.get(name) ?? [])]))
  const [busiest = ''] = [...paces].sort(([, one], [, other]) => other.readings - one.readings)[0] ?? []
  // A label that is measured at fixed times gives one sample each. One that is logged on change has no pace of its own.
  const leader = label !== undefined && paces.get(label)?.isRegular ? label : busiest
  const { stepSeconds = request.settings.longForm?.stepSeconds ?? chooseStep(paces.get(leader)) } =
    request.settings
  const intervals = [...paces.values()].map(({ seconds, isRegular }) =>
    isRegular ? Math.ceil(MAX_INTERVALS * seconds) : DAY_SECONDS,
  )
  const { carryForwardSeconds = Math.max(Math.ceil(stepSeconds), ...intervals) } =
    request.settings.columns?.find(({ name }) => name === '*') ?? {}
  const order = describeOrder([], clock, groups, false)
  return {
    order: { ...order, series: series.get(leader) ?? [], warnings: [...order.warnings, ...warnings] },
    fields: {
      longForm: { tagColumn: tag.name, valueColumn: value.name },
      missing: MARKERS,
      ...(request.settings.longForm?.stepSeconds === undefined && { stepSeconds }),
      columns: [{ name: '*', aggregate: 'Last', carryForwardSeconds }],
    },
    remark: note(
      tag.name,
      `each value of ${JSON.stringify(tag.name)} is a column, with one row per ${stepSeconds} s, and a reading is held for up to ${carryForwardSeconds} s`,
      { flag: 'check stepSeconds and columns' },
    ),
  }
}

/** Returns the sorted times of each tag, for each node and group. */
function listSeries(
  times: readonly (readonly number[])[],
  tag: RowProfile,
  groups: readonly RowProfile[],
): Map<string, number[][]> {
  const all = times.flatMap((own, node) => {
    const rows = [...own.keys()].filter((row) => !Number.isNaN(own[row]))
    const series = Map.groupBy(rows, (row) =>
      [tag, ...groups].map(({ cells }) => cells[node]?.[row]).join('\0'),
    )
    return [...series.values()].map((same) => ({
      name: tag.cells[node]?.[same[0] ?? 0] ?? '',
      times: same.map((row) => own[row] as number).sort((one, other) => one - other),
    }))
  })
  return new Map(
    [...Map.groupBy(all, ({ name }) => name)].map(([name, same]) => [name, same.map((each) => each.times)]),
  )
}

interface Pace {
  readonly readings: number
  /** The usual interval. */
  readonly seconds: number
  readonly isRegular: boolean
}

function measurePace(series: readonly (readonly number[])[]): Pace {
  const steps = series.flatMap(listSteps).flatMap((ms) => (ms > 0 ? ms / 1000 : []))
  const seconds = getQuantile(steps)
  const usual = steps.filter((step) => Math.abs(step - seconds) <= seconds / REGULAR.jitterParts)
  return { readings: steps.length, seconds, isRegular: usual.length > REGULAR.share * steps.length }
}

/** A step with fewer digits hides a clock's jitter. Without a regular interval, any round number near the usual one will do. */
function chooseStep({ seconds = NaN, isRegular = false }: Partial<Pace> = {}): number {
  const unit = ROUND_STEPS.find((step) => step <= MAX_INTERVALS * seconds)
  if (!isRegular) return unit ?? 1
  const near = ROUND_STEPS.map((step) => Math.round(seconds / step) * step)
  return (
    near.find((step) => Math.abs(step - seconds) <= seconds / ROUNDING_PARTS) ??
    Number(seconds.toPrecision(2))
  )
}
