// Finds the columns that order rows in time and divide them into groups, and the window of a forecast.
import { parseTimeOfDay, TimeParser } from '#datasets/time/parse-time.ts'
import { sum, sumBy } from '#lib/sum.ts'
import type { Commented, DatasetFields } from '../proposal.ts'
import { formatNames, hasIdName, listNames, listSteps, listTimeFormats, type Profile } from './profile.ts'
import { shuffle } from './table.ts'

export interface Order extends Commented<Pick<DatasetFields, 'time' | 'groupBy'>> {
  /** The times of each group on each node, in milliseconds. They are NaN without a time column. */
  readonly series: readonly (readonly number[])[]
  readonly warnings: readonly string[]
}

interface Clock {
  readonly time: NonNullable<DatasetFields['time']>
  /** For each node. */
  readonly times: readonly (readonly number[])[]
  readonly isAmbiguous: boolean
}

const GROUP_NAME =
  /^(?:patient|subject|participant|person|user|customer|session|device|machine|sensor|unit|station)$/i
const HOUR_NAME = /^(?:hr|hour)$/i
const MAX_GROUP_COLUMNS = 3
/** With fewer groups on a node, the held-out ones would say little. */
const MIN_GROUPS = 10
const DAY_MS = 86_400_000
const DEFAULT_WINDOW = 24

/** @param isSeries whether samples are windows of consecutive rows */
export function findOrder(columns: readonly Profile[], isSeries: boolean, label?: Profile): Order {
  const clocks = columns.filter(({ kind }) => kind === 'time').map((column) => readClock(column, columns))
  // In a plain table, a date that the rows are not sorted by is only an attribute, such as a birthday.
  const found = clocks.find(isSorted) ?? (isSeries ? clocks[0] : undefined)
  const candidates = findGroups(columns, found, isSeries)
  // If a group keeps its label, a model that has seen the group needs nothing else, however new the row is.
  const clock = !isSeries && candidates.some((group) => decidesLabel(group, label)) ? undefined : found
  const groups = clock && !isSeries ? [] : candidates
  const times = clock?.times ?? columns[0]?.cells.map((first) => first.map(() => NaN)) ?? []
  const series = divide(times, groups)
  const groupBy = isSeries ? 'Each group is a series of its own.' : 'Several rows share each value.'
  const fields = {
    ...(clock && { time: clock.time }),
    ...(groups.length > 0 && { groupBy: listNames(groups) }),
  }
  const reasons = Object.entries({ time: 'Rows are ordered by this column.', groupBy })
  const comments = Object.fromEntries(reasons.filter(([field]) => field in fields))
  const divided = candidates.filter((group) => !groups.includes(group) && spansSplit(group))
  const warning = `the newest rows are held out, but their values of ${formatNames(divided)} also occur in training, so the score may be too good for new ones; to hold out whole groups, start again with --ignore ${clock?.time.column}`
  const warnings = [...listWarnings(clock, series, isSeries), ...(divided.length > 0 ? [warning] : [])]
  return { fields, comments, series, warnings }
}

/** Whether the label changes far less often within a group than between any two rows. */
function decidesLabel(group: Profile, label: Profile | undefined): boolean {
  const [keys, labels] = [group.cells.flat(), label?.cells.flat() ?? []]
  const countChanges = (all: readonly string[]): number =>
    sumBy(all.keys(), (at) => Number(at > 0 && all[at] !== all[at - 1]))
  const groups = Map.groupBy(labels, (_label, row) => keys[row]).values()
  return sumBy(groups, countChanges) < countChanges(shuffle(labels)) / 20
}

/** Whether the groups of a node's last fifth of rows often have earlier rows too. */
function spansSplit({ cells }: Profile): boolean {
  return cells.some((first) => {
    const border = Math.floor(first.length * 0.8)
    const earlier = new Set(first.slice(0, border))
    return first.slice(border).filter((text) => earlier.has(text)).length > (first.length - border) / 4
  })
}

function listWarnings(clock: Clock | undefined, series: Order['series'], isSeries: boolean): string[] {
  if (!clock) return isSeries ? ['no column holds times, so the rows are taken to be in time order'] : []
  const [name, format] = [JSON.stringify(clock.time.column), clock.time.format]
  const order = `the dates of ${name} may begin with the day or the month; check time.format, which is ${format}, or set time.pattern if they begin with the year`
  const repeats = `the times of ${name} repeat; name the columns that tell the series apart in groupBy`
  const isRepeated = isSeries && getRepeatedShare(series) > 0.01
  return [...(clock.isAmbiguous ? [order] : []), ...(isRepeated ? [repeats] : [])]
}

function readClock(column: Profile, columns: readonly Profile[]): Clock {
  const formats = listTimeFormats(column)
  const readings = formats.map((format) => {
    const parser = new TimeParser({ column: column.name, format, timeZone: 'UTC' })
    const times = column.cells.map((first) => first.map((text) => parser.read(text) ?? NaN))
    return { format, times, distance: sumBy(times.flatMap(listSteps), (step) => Math.abs(step) || 0) }
  })
  // Swapping day and month makes a sorted column jump back and forth.
  const { format, times } = readings.reduce((best, other) => (other.distance < best.distance ? other : best))
  const time = { column: column.name, ...(format !== 'Auto' && { format }) }
  // Rows cannot prove the order: 26/03/01 also reads as a day, a month and a year.
  const isAmbiguous = format !== 'Auto'
  const hasOnlyDates = times.every((own) => own.every((value) => !(value % DAY_MS)))
  const hours = hasOnlyDates ? columns.find(isTimeOfDay) : undefined
  if (!hours) return { time, times, isAmbiguous }
  const addHours = (value: number, row: number, node: number): number =>
    value + (parseTimeOfDay(hours.cells[node]?.[row] ?? '') ?? NaN)
  const exact = times.map((own, node) => own.map((value, row) => addHours(value, row, node)))
  return { time: { ...time, timeOfDayColumn: hours.name }, times: exact, isAmbiguous }
}

function isTimeOfDay({ kind, name, values }: Profile): boolean {
  if (kind === 'clock') return true
  return HOUR_NAME.test(name) && [...values.keys()].every((text) => parseTimeOfDay(text) !== undefined)
}

function isSorted({ times }: Clock): boolean {
  const steps = times.flatMap(listSteps)
  return [1, -1].some((sign) => steps.filter((step) => step * sign >= 0).length > steps.length * 0.95)
}

function findGroups(columns: readonly Profile[], clock: Clock | undefined, isSeries: boolean): Profile[] {
  const repeating = columns.filter(
    ({ kind, isInteger, missing, values, cells, name }) =>
      (isInteger || ['category', 'identifier', 'text'].includes(kind)) &&
      name !== clock?.time.timeOfDayColumn &&
      sum(missing.values()) <= sum(values.values()) / 50 &&
      cells.every((first) => new Set(first).size <= first.length / 1.5),
  )
  const named = repeating.filter(({ name }) => hasIdName(name) || GROUP_NAME.test(name))
  const texts = repeating.filter(({ isNumeric }) => !isNumeric)
  const few = repeating.filter(({ values }) => values.size <= 100)
  if (isSeries) return clock ? separateSeries(clock, [...named, ...texts, ...few]) : named.slice(0, 1)
  return named.filter(({ cells }) => cells.every((first) => new Set(first).size >= MIN_GROUPS)).slice(0, 1)
}

/** Adds the column that leaves the fewest repeated times, until none repeat. Returns none if that fails. */
function separateSeries({ times }: Clock, candidates: readonly Profile[]): Profile[] {
  let best = { groups: [] as Profile[], share: getRepeatedShare(times) }
  for (let count = 0; count < MAX_GROUP_COLUMNS && best.share > 0.01; count++) {
    const { groups: before } = best
    for (const column of new Set(candidates)) {
      const groups = [...before, column]
      const share = getRepeatedShare(divide(times, groups))
      if (share < best.share - 0.01) best = { groups, share }
    }
  }
  return best.share > 0.01 ? [] : best.groups
}

function divide(times: Clock['times'], groups: readonly Profile[]): number[][] {
  return times.flatMap((own, node) => [
    ...Map.groupBy(own, (_time, row) => groups.map(({ cells }) => cells[node]?.[row]).join('\0')).values(),
  ])
}

function getRepeatedShare(series: Order['series']): number {
  const valid = series.map((times) => times.filter((time) => !Number.isNaN(time)))
  return 1 - sumBy(valid, (times) => new Set(times).size) / sumBy(valid, ({ length }) => length)
}

/** A window covers a day of hourly rows, two weeks of daily rows or a year of monthly rows, if the series are long enough. */
export function chooseWindow(
  { series }: Order,
  maximumRows: number,
): { rows: number; maximumGapSeconds?: number } {
  const steps = series
    .flatMap((times) => listSteps(times.toSorted((one, other) => one - other)))
    .filter((step) => step > 0)
  const step = getQuantile(steps)
  const days = Math.round(step / DAY_MS)
  const usual = days === 1 ? 14 : days >= 28 && days <= 31 ? 12 : DEFAULT_WINDOW
  const longest = Math.floor(getQuantile(series.map(({ length }) => length)) / 5)
  const rows = Math.max(1, Math.min(usual, longest, maximumRows))
  // If gaps are frequent, as weekends are in business days, skipping their windows would leave too few.
  const gaps = steps.filter((other) => other > 1.5 * step).length
  return { rows, ...(gaps * rows < steps.length / 4 && { maximumGapSeconds: (1.5 * step) / 1000 }) }
}

export function getQuantile(values: readonly number[], share = 0.5): number {
  return Float64Array.from(values).sort()[Math.floor(share * values.length)] ?? NaN
}
