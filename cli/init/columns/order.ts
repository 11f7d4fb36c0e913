// Finds the columns that order rows in time and divide them into groups.
import { hasIdName, isNamedLikeSubject, NO_GROUP } from '#data-readers/cells/names.ts'
import { listSteps } from '#data-readers/cells/table.ts'
import { parseTimeOfDay } from '#data-readers/time/parse-time.ts'
import { sumBy } from '#util/sum.ts'
import { type DatasetFields, type Remark, warn } from '../decisions.ts'
import { checkUnit, guessUnit } from '../privacy/choose-unit.ts'
import type { Settings } from '../settings.ts'
import type { Grouping, GroupRequest } from './grouping.ts'
import { chooseGroup } from './groups.ts'
import { createParser, listNotations } from './notations.ts'
import { listNames, type RowProfile, toNumber } from './profile.ts'
import { findSubjects, isConstantWithin, mayIdentify } from './subjects.ts'
import { findColumn } from './target.ts'

export interface Order extends Omit<Grouping, 'group'> {
  readonly fields: Pick<DatasetFields, 'time' | 'groupBy'>
  /** The YAML comments that explain `time` and `groupBy` in the generated manifest. */
  readonly reasons?: { readonly time: string; readonly groupBy: string }
  /** The times of each group on each node, in milliseconds. They are NaN without a time column. */
  readonly series: readonly (readonly number[])[]
  /** Every node has a series of at least this many rows. It limits how long a window can be. */
  readonly shortestNode?: number
  readonly holdsOutGroups?: boolean
}

export interface OrderRequest extends Omit<GroupRequest, 'isTimed'> {
  /** Whether samples are windows of consecutive rows. */
  readonly isSeries: boolean
  readonly settings: Settings
  /** A column that is no input may still name the subjects. */
  readonly ignored?: readonly RowProfile[]
}

export interface Clock {
  readonly time: NonNullable<DatasetFields['time']>
  /** For each node. */
  readonly times: readonly (readonly number[])[]
  readonly isAmbiguous: boolean
}

const HOUR_NAME = /^(?:hr|hour)$/i
const MAX_GROUP_COLUMNS = 3
const MAX_SMOOTHED = 2000
const MIN_SMOOTHING = 3
const DAY_MS = 86_400_000
/** Up to this share of a series' times may repeat. */
const MAX_REPEATED = 0.01
const MIN_SORTED = 0.95
/** A column can name the series only if its values repeat. An unnamed number must also have few values. */
const SERIES_KEY = { minRepeats: 1.5, maxValues: 100 }

export function findOrder(columns: readonly RowProfile[], request: OrderRequest): Order {
  const { isSeries, settings, ignored = [] } = request
  const clock = findClock(columns, isSeries, settings.time)
  const all = [...columns, ...ignored.filter(({ kind }) => kind !== 'absent')]
  if (isSeries) {
    const { groups, ...unit } = protectSeries(
      all,
      findSeries((request.group ?? settings.groupBy) === undefined ? columns : all, clock, request),
      request,
    )
    const order = describeOrder(columns, clock, groups, true)
    return { ...order, ...unit, warnings: [...order.warnings, ...unit.warnings] }
  }
  const wanted = request.group ?? settings.groupBy?.[0]
  const givenGroups = findGivenGroups(all, settings.groupBy)
  const { group, warnings, ...grouping } = chooseGroup(all, {
    ...request,
    group: wanted,
    givenGroups,
    isTimed: clock !== undefined,
  })
  const groups = givenGroups ?? (group ? [group] : [])
  // By itself, groupBy only tells the sources of a log apart.
  const holdsOutGroups = group !== undefined && !(settings.groupBy && clock)
  const order = describeOrder(columns, holdsOutGroups && !settings.time ? undefined : clock, groups, false)
  return {
    ...order,
    ...grouping,
    warnings: [
      ...order.warnings,
      ...(group && !holdsOutGroups && request.epsilon === undefined ? [] : warnings),
    ],
    holdsOutGroups,
  }
}

/** With `--epsilon`, puts all rows of a person into one series, because differential privacy protects each series. */
export function protectSeries(
  columns: readonly RowProfile[],
  groups: readonly RowProfile[],
  request: Omit<OrderRequest, 'isSeries' | 'label'>,
): Omit<Grouping, 'group'> & { groups: readonly RowProfile[] } {
  const unchanged = { groups, omitted: [], warnings: [] }
  if (request.epsilon === undefined || request.group === NO_GROUP) return unchanged
  if ((request.group ?? request.settings.groupBy) !== undefined)
    return { groups, ...checkUnit(columns, request, groups) }
  const guess = guessUnit(columns, request, groups[0])
  if (!guess?.group) return unchanged
  const { group, ...unit } = guess
  // Keep groups that already contain whole people, such as households. One series per person would only be shorter.
  const isLarger = (outer: RowProfile): boolean =>
    isConstantWithin(outer, group) && !isConstantWithin(group, outer)
  return groups.length > 0 && groups.every(isLarger) ? unchanged : { groups: [group], ...unit }
}

export function describeOrder(
  columns: readonly RowProfile[],
  clock: Clock | undefined,
  groups: readonly RowProfile[],
  isSeries: boolean,
): Order {
  const times = clock?.times ?? columns[0]?.cells.map((first) => first.map(() => NaN)) ?? []
  const series = isSeries ? divide(times, groups) : []
  const groupBy = isSeries ? 'Each group is a series of its own.' : 'Several rows share each value.'
  const fields = {
    ...(clock && { time: clock.time }),
    ...(groups.length > 0 && { groupBy: listNames(groups) }),
  }
  const reasons = { time: 'Rows are ordered by this column.', groupBy }
  const longest = (own: readonly number[], node: number): number =>
    divide(
      [own],
      groups.map(({ cells }) => ({ cells: cells.slice(node) })),
    ).reduce((most, { length }) => Math.max(most, length), 0)
  return {
    fields,
    reasons,
    series,
    ...(isSeries && { shortestNode: Math.min(...times.map(longest)) }),
    omitted: [],
    warnings: listWarnings(clock, series, isSeries),
  }
}

function listWarnings(clock: Clock | undefined, series: Order['series'], isSeries: boolean): Remark[] {
  if (!clock)
    return isSeries
      ? [warn('time', 'no column holds times', { choice: 'the rows are taken to be in time order' })]
      : []
  const { column, format, pattern } = clock.time
  const name = JSON.stringify(column)
  const order = pattern
    ? warn(column, `the dates of ${name} are closest together if they begin with the year`, {
        flag: `check time.pattern, which is ${JSON.stringify(pattern)}`,
      })
    : warn(column, `the dates of ${name} may begin with the day or the month`, {
        flag: `check time.format, which is ${format}, or set time.pattern if they begin with the year`,
      })
  const repeats = warn(column, `the times of ${name} repeat`, {
    flag: 'name the columns that tell the series apart with --set groupBy=COLUMN, or combine the rows of one time with --set stepSeconds=N',
  })
  const isRepeated = isSeries && hasRepeatedTimes(series)
  return [...(clock.isAmbiguous ? [order] : []), ...(isRepeated ? [repeats] : [])]
}

/** In a plain table, a date that the rows are not sorted by is only an attribute, such as a birthday. */
export function findClock(
  columns: readonly RowProfile[],
  isSeries: boolean,
  given?: Settings['time'],
): Clock | undefined {
  const hasNotation = (given?.format ?? given?.pattern) !== undefined
  const named =
    given?.column === undefined ? undefined : [findColumn('--set time.column', given.column, columns)]
  // The log of a single day has a constant date.
  const kinds = ['time', ...(isSeries && columns.some(isTimeOfDay) ? ['constant'] : [])]
  const candidates =
    named ??
    columns.filter(({ kind, isNumeric }) =>
      isNumeric ? kind === 'time' : hasNotation || kinds.includes(kind),
    )
  const clocks = candidates.flatMap((column) => readClock(column, columns, given) ?? [])
  if (given && clocks.length === 0)
    throw new Error(
      `--set time: ${named ? `column ${given.column} holds no` : 'no column holds'} times in a known notation; set time.column, and time.format or time.pattern`,
    )
  return clocks.find(isSorted) ?? (isSeries || given ? clocks[0] : undefined)
}

function readClock(
  column: RowProfile,
  columns: readonly RowProfile[],
  given: Settings['time'] = {},
): Clock | undefined {
  const hasNotation = (given.format ?? given.pattern) !== undefined
  const readings = listNotations(column, hasNotation ? given : undefined).map((notation) => {
    const parser = createParser(column.name, notation)
    const times = column.cells.map((first) => first.map((text) => parser.read(text) ?? NaN))
    return {
      notation,
      times,
      distance: sumBy(times.flatMap(listSteps), (step) => Math.abs(step) || 0) * (notation.pattern ? 3 : 1),
    }
  })
  // Swapping two parts of a date makes a sorted column jump back and forth. The unusual reading must be much better.
  const [best] = readings.sort((one, other) => one.distance - other.distance)
  if (!best) return undefined
  const { notation, times } = best
  const time = { column: column.name, ...notation } as Clock['time']
  // Rows cannot prove the order of three short numbers: 26/03/01 also reads as a day, a month and a year.
  const hasOthers = readings.length > 1 || /^\d\d\D\d\d\D\d\d(?!\d)/.test(column.cells[0]?.[0] ?? '')
  const isAmbiguous = !hasNotation && hasOthers && (notation.format ?? notation.pattern) !== undefined
  const hours = findHours(times, columns, given.timeOfDayColumn)
  if (!hours) return { time, times, isAmbiguous }
  const addHours = (value: number, row: number, node: number): number =>
    value + (parseTimeOfDay(hours.cells[node]?.[row] ?? '') ?? NaN)
  const exact = times.map((own, node) => own.map((value, row) => addHours(value, row, node)))
  return { time: { ...time, timeOfDayColumn: hours.name }, times: exact, isAmbiguous }
}

const isMidnight = (time: number): boolean => Number.isNaN(time) || time % DAY_MS === 0

function findHours(
  times: Clock['times'],
  columns: readonly RowProfile[],
  given?: string,
): RowProfile | undefined {
  if (given !== undefined) return findColumn('--set time.timeOfDayColumn', given, columns)
  return times.every((own) => own.every(isMidnight)) ? columns.find(isTimeOfDay) : undefined
}

function isTimeOfDay({ kind, name, values }: RowProfile): boolean {
  if (kind === 'clock') return true
  return HOUR_NAME.test(name) && [...values.keys()].every((text) => parseTimeOfDay(text) !== undefined)
}

function isSorted({ times }: Clock): boolean {
  const steps = times.flatMap(listSteps)
  return [1, -1].some((sign) => steps.filter((step) => step * sign >= 0).length > steps.length * MIN_SORTED)
}

const findGivenGroups = (
  columns: readonly RowProfile[],
  names: readonly string[] | undefined,
): RowProfile[] | undefined => names?.map((name) => findColumn('--set groupBy', name, columns))

/** Returns the columns that tell the series apart. `tags` does so already. */
export function findSeries(
  columns: readonly RowProfile[],
  clock: Clock | undefined,
  { group, settings, label }: Pick<OrderRequest, 'group' | 'settings' | 'label'>,
  tags: readonly RowProfile[] = [],
): RowProfile[] {
  if (group !== undefined) return group === NO_GROUP ? [] : [findColumn('--group', group, columns)]
  if (settings.groupBy) return findGivenGroups(columns, settings.groupBy) ?? []
  const repeating = columns.filter(
    (column) =>
      mayIdentify(column) &&
      column.name !== clock?.time.timeOfDayColumn &&
      column.cells.every((first) => new Set(first).size <= first.length / SERIES_KEY.minRepeats),
  )
  const subjects = findSubjects(columns).filter(({ column }) => repeating.includes(column))
  const named = [
    ...subjects.map(({ column }) => column),
    ...repeating.filter(({ name }) => isNamedLikeSubject(name)),
  ]
  const texts = repeating.filter(({ isNumeric }) => !isNumeric)
  const interleaved = [...named, ...texts].find((column) => label?.isNumeric && smoothsLabel(column, label))
  if (!clock) return [...(interleaved ? [interleaved] : []), ...named].slice(0, 1)
  const few = repeating.filter(({ values }) => values.size <= SERIES_KEY.maxValues)
  const found = separateSeries(clock, [...named, ...texts, ...few], tags)
  // The times of different subjects need not coincide, but no window may mix them.
  const subject = subjects.find(
    ({ column, isPerson, isNamed }) => isPerson || (isNamed && !hasIdName(column.name)),
  )
  const apart = interleaved ?? subject?.column
  return found.length === 0 && apart && tags.length === 0 ? [apart] : found
}

/** Whether the label changes far less within each value's rows than from row to row, as when sensors take turns. */
function smoothsLabel({ cells }: RowProfile, label: RowProfile): boolean {
  const measure = (values: readonly number[]): number =>
    sumBy(listSteps(values), (step) => Math.abs(step) || 0)
  const values = label.cells.map((first) => first.slice(0, MAX_SMOOTHED).map(toNumber))
  const parts = values.flatMap((own, node) => [...Map.groupBy(own, (_, row) => cells[node]?.[row]).values()])
  const getMean = (all: readonly (readonly number[])[]): number =>
    sumBy(all, measure) / sumBy(all, ({ length }) => length - 1)
  return getMean(parts) * MIN_SMOOTHING < getMean(values)
}

/** Adds the column that leaves the fewest repeated times, until none repeat. Returns none if that fails. */
function separateSeries(
  { times }: Clock,
  candidates: readonly RowProfile[],
  tags: readonly RowProfile[],
): RowProfile[] {
  let best = { groups: [] as RowProfile[], share: getRepeatedShare(divide(times, tags)) }
  for (let count = 0; count < MAX_GROUP_COLUMNS && best.share > MAX_REPEATED; count++) {
    const { groups: before } = best
    for (const column of new Set(candidates)) {
      const groups = [...before, column]
      const share = getRepeatedShare(divide(times, [...tags, ...groups]))
      if (share < best.share - MAX_REPEATED) best = { groups, share }
    }
  }
  return best.share > MAX_REPEATED ? [] : best.groups
}

function divide(times: Clock['times'], groups: readonly Pick<RowProfile, 'cells'>[]): number[][] {
  return times.flatMap((own, node) => [
    ...Map.groupBy(own, (_time, row) => groups.map(({ cells }) => cells[node]?.[row]).join('\0')).values(),
  ])
}

export const hasRepeatedTimes = (series: Order['series']): boolean => getRepeatedShare(series) > MAX_REPEATED

function getRepeatedShare(series: Order['series']): number {
  const valid = series.map((times) => times.filter((time) => !Number.isNaN(time)))
  return 1 - sumBy(valid, (times) => new Set(times).size) / sumBy(valid, ({ length }) => length)
}

export function getQuantile(values: readonly number[], share = 0.5): number {
  return Float64Array.from(values).sort()[Math.floor(share * values.length)] ?? NaN
}
