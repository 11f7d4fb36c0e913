// Decides what only the rows together show: counters, addresses, possible people, and markers among categories.
import { PERSON, THING, toPlain } from '#data-readers/cells/names.ts'
import { listSteps } from '#data-readers/cells/table.ts'
import { sumBy } from '#util/sum.ts'
import { isAnswered } from './answers.ts'
import { hasCategories } from './inputs.ts'
import { findClock, findSeries, getQuantile, type Order } from './order.ts'
import { hasRows, type Profile, type RowProfile, toNumber } from './profile.ts'
import { hasNameForm, rateSubjects, staysOnNodes } from './subjects.ts'

/** The first rows of each series show whether a column counts. */
const MAX_ROWS = 2000
/** A shorter series may rise by chance. */
const MIN_STEPS = 4
/** This share of a counter's steps is within one part in `jitterParts` of its unit, or of a multiple up to `lost`. */
const REGULAR = { share: 0.8, jitterParts: 10, lost: 4 }
/** Unless most messages are lost, this quantile of the steps is the unit. */
const UNIT_QUANTILE = 0.25
/** Measured numbers would have repeated this often, if they were as dense as those of a column without any repeat. */
const MIN_EXPECTED_REPEATS = 10
/** A shuffled numbering fills this share of its range, and a sorted one may have any gaps. */
const MIN_FILLED = 0.5

/** The rows of one subject on one node, from the oldest to the newest. */
interface Series {
  readonly node: number
  readonly rows: readonly number[]
  /** The time of the first row, and of the row after MIN_STEPS steps. */
  readonly startMs: number
  readonly laterMs: number
}

/** Returns the columns with their final kinds. Those that the user has answered for keep theirs. */
export function refineColumns(
  columns: readonly Profile[],
  order: Order,
  label: Profile | undefined,
): Profile[] {
  const withRows = columns.filter(hasRows)
  const keys = withRows.filter(({ name }) => order.fields.groupBy?.includes(name))
  const others = withRows.filter((column) => column !== label && column.kind !== 'absent')
  const open = others.filter(
    (column) =>
      ['number', 'category'].includes(column.kind) &&
      column.size === undefined &&
      !isAnswered(column) &&
      !keys.includes(column),
  )
  const people = findPeople(open, others)
  const { devices, series } = findDevices(others, keys, order)
  // A patient's weight is still a quantity for the next patient, and the series' keys are only a guess.
  const mayBeAddress = ({ isNumeric, isInteger }: Profile): boolean =>
    !isNumeric || (isInteger && keys.length > 0 && !order.holdsOutGroups)
  const findKind = (column: RowProfile): Profile['kind'] | undefined => {
    if (column.isCount === true || numbersRows(column)) return 'counter'
    if (!devices.includes(column) && countsUp(column, series)) return 'counter'
    if (mayBeAddress(column) && !devices.includes(column) && namesEach(column, devices)) return 'address'
    return people.has(column) ? 'person' : undefined
  }
  const kinds = new Map<Profile, Profile['kind'] | undefined>(
    open.map((column) => [column, findKind(column)]),
  )
  return columns.map((column) => {
    const kind = kinds.get(column)
    if (kind) return { ...column, kind }
    return column !== label && column.kind === 'category' ? withMarkers(column) : column
  })
}

/** An input loses nothing if markers such as NA stay distinct, whether they are values or not. */
export function withMarkers(column: Profile): Profile {
  const markers = [...column.missing].filter(([text]) => text.trim() !== '')
  if (markers.length === 0) return column
  // Nodes match a category whatever its case.
  const spellings = [...Map.groupBy(markers, ([text]) => text.trim().toLowerCase()).values()]
  const added = spellings.map((same) => [same[0]?.[0] ?? '', sumBy(same, ([, count]) => count)] as const)
  return {
    ...column,
    values: new Map([...column.values, ...added]),
    missing: new Map([...column.missing].filter(([text]) => text.trim() === '')),
    markers: added.map(([text]) => text),
  }
}

/** Finds the texts that a manifest would list, although they may name people. */
function findPeople(open: readonly RowProfile[], all: readonly RowProfile[]): Set<RowProfile> {
  const listed = open.filter((column) => hasCategories(column) && !THING.test(toPlain(column.name)))
  const subjects = new Set(listed.length > 0 ? rateSubjects(all).map(({ column }) => column) : [])
  return new Set(
    listed.filter(
      (column) =>
        isNamedPerson(column) || hasNameForm(column) || subjects.has(column) || staysOnNodes(column),
    ),
  )
}

/** A column `student` with yes and no names nobody. */
const isNamedPerson = ({ name, values }: Profile): boolean =>
  PERSON.test(toPlain(name)) && ![...values.keys()].every((text) => /^(?:y(?:es)?|no?)$/i.test(text))

/** Rows have series only if they have times. Without declared groups, the columns that tell equal times apart make them. */
function findDevices(
  columns: readonly RowProfile[],
  keys: readonly RowProfile[],
  { fields: { time }, holdsOutGroups }: Order,
): { devices: readonly RowProfile[]; series: Series[] } {
  const clock = time && !holdsOutGroups && columns.length > 0 ? findClock(columns, true, time) : undefined
  if (!clock) return { devices: keys, series: [] }
  const devices = keys.length > 0 ? keys : findSeries(columns, clock, { settings: {} })
  const series = clock.times.flatMap((times, node) => {
    const timed = [...times.keys()].filter((row) => !Number.isNaN(times[row]))
    const groups = Map.groupBy(timed, (row) => devices.map(({ cells }) => cells[node]?.[row]).join('\0'))
    const byTime = (one: number, other: number): number => (times[one] ?? 0) - (times[other] ?? 0)
    return [...groups.values()].map((own) => {
      const rows = own.sort(byTime).slice(0, MAX_ROWS)
      return {
        node,
        rows,
        startMs: times[rows[0] ?? 0] ?? NaN,
        laterMs: times[rows[MIN_STEPS] ?? -1] ?? Infinity,
      }
    })
  })
  return { devices, series }
}

/** Counters exceed the digits of float32, in which nodes read numbers. */
const readCounts = (texts: readonly string[]): number[] =>
  texts.map((text) => Number.parseFloat(text)).filter((value) => !Number.isNaN(value))

/** Whether no number repeats although chance would have made some, and they ascend or nearly fill their range. */
function numbersRows({ cells, testCells = [], isInteger, missing }: RowProfile): boolean {
  if (!isInteger || missing.size > 0 || cells.some((first) => new Set(first).size < first.length))
    return false
  const nodes = cells.map((first) => readCounts(first))
  const getRange = (own: readonly number[]): number =>
    1 +
    own.reduce((one, other) => Math.max(one, other), -Infinity) -
    own.reduce((one, other) => Math.min(one, other), Infinity)
  if (!(sumBy(nodes, (own) => (own.length * (own.length - 1)) / 2 / getRange(own)) >= MIN_EXPECTED_REPEATS))
    return false
  const all = [...nodes.flat(), ...readCounts(testCells)]
  return (
    nodes.every((own) => listSteps(own).every((step) => step > 0)) ||
    new Set(all).size >= MIN_FILLED * getRange(all)
  )
}

/** Whether the numbers rise evenly in each series and never start again, as an engine's cycle does for the next engine. */
function countsUp(column: RowProfile, series: readonly Series[]): boolean {
  if (!column.isNumeric) return false
  const all = series.map(({ node, rows }) => readCounts(rows.map((row) => column.cells[node]?.[row] ?? '')))
  const long = all.filter(({ length }) => length > MIN_STEPS)
  return long.length > 0 && long.every(risesEvenly) && !restartsLater(all, series)
}

/** The mean of several counts has a fraction, but a counter's unit is whole. */
function risesEvenly(values: readonly number[]): boolean {
  const steps = listSteps(values)
  const usual = Math.round(getQuantile(steps, UNIT_QUANTILE))
  const regular = steps.filter((step) => {
    const multiple = Math.min(REGULAR.lost, Math.max(1, Math.round(step / usual)))
    return Math.abs(step - multiple * usual) <= usual / REGULAR.jitterParts
  })
  // A counter of 8 or 16 bits wraps around.
  const wraps = (at: number): boolean =>
    [2 ** 8, 2 ** 16, 2 ** 32].some(
      (size) => size - (values[at] ?? 0) <= MIN_STEPS * usual && size > (values[at] ?? 0),
    )
  return (
    usual > 0 &&
    regular.length >= REGULAR.share * steps.length &&
    steps.every((step, at) => step >= 0 || wraps(at))
  )
}

/** Whether most series begin with the same number, although they begin at different times. */
function restartsLater(all: readonly (readonly number[])[], series: readonly Series[]): boolean {
  const [most = []] = [...Map.groupBy(series, (_, at) => all[at]?.[0]).values()].sort(
    (one, other) => other.length - one.length,
  )
  const firstMs = most.reduce((least, { laterMs }) => Math.min(least, laterMs), Infinity)
  return 2 * most.length > series.length && most.some(({ startMs }) => startMs > firstMs)
}

/** Whether the column is constant for each device, and differs between all of them. */
function namesEach(column: RowProfile, devices: readonly RowProfile[]): boolean {
  const { cells, missing, values } = column
  // Two machines of which one is running show no address.
  if (devices.length === 0 || [...values.keys()].every((text) => [0, 1].includes(toNumber(text))))
    return false
  const names = new Map<string, string>()
  const isConstant = cells.every((first, node) =>
    first.every((text, row) => {
      const key = [node, ...devices.map((device) => device.cells[node]?.[row])].join('\0')
      if (!missing.has(text) && !names.has(key)) names.set(key, text)
      return missing.has(text) || names.get(key) === text
    }),
  )
  return isConstant && names.size > 1 && new Set(names.values()).size === names.size
}
