// Corrects the kind that was guessed from each column's values alone. It finds counters, device addresses and columns
// that may name people, and keeps texts such as NA as categories.
import { PERSON, THING, toPlain } from '#data-readers/cells/names.ts'
import { listSteps } from '#data-readers/cells/table.ts'
import { sumBy } from '#util/sum.ts'
import { isAnswered } from './answers.ts'
import { hasCategories } from './inputs.ts'
import { findClock, findSeries, getQuantile, type Order } from './order.ts'
import { hasRows, type Profile, type RowProfile, toNumber } from './profile.ts'
import { hasNameForm, rateSubjects, staysOnNodes } from './subjects.ts'

/** Only this many rows of each series are examined to detect a counter. */
const MAX_ROWS = 2000
/** A series needs at least 4 steps (differences between rows) to show a counter. Fewer may be equal by chance. */
const MIN_STEPS = 4
/**
 * How evenly a counter must rise. If it usually rises by 10, then 80 % of its steps must be 10 ± 1, or, because
 * messages get lost, 20, 30 or 40 ± 1.
 */
const REGULAR = { share: 0.8, jitterParts: 10, lost: 4 }
/** This quantile of the steps estimates a counter's increment. It is low because lost messages make steps larger. */
const UNIT_QUANTILE = 0.25
/** Distinct integers suggest row numbers only if as many random integers in their range would have 10 duplicates. */
const MIN_EXPECTED_REPEATS = 10
/** Shuffled row numbers must cover at least half of their range, such as 500 of the numbers from 1 to 1000. */
const MIN_FILLED = 0.5

/** The rows of one subject on one node, from the oldest to the newest. */
interface Series {
  readonly node: number
  readonly rows: readonly number[]
  /** `startMs` is the time of the first row, and `laterMs` the time MIN_STEPS rows later. */
  readonly startMs: number
  readonly laterMs: number
}

/** Returns the columns with their final kinds. Those named in `--category` or `--number` keep their kind. */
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
  // An integer that never changes for a device may be its address, such as Modbus unit 7, which is a useless input. Do
  // not assume that without `groupBy`, because the devices are then only guessed. Nor if groups are held out: those are
  // usually people, and a patient's constant weight is a useful input.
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

/** Turns markers such as NA into categories of their own. That is harmless even if they do mean "missing". */
export function withMarkers(column: Profile): Profile {
  const markers = [...column.missing].filter(([text]) => text.trim() !== '')
  if (markers.length === 0) return column
  // Merge spellings such as NA and na, because nodes ignore case when they match a category.
  const spellings = [...Map.groupBy(markers, ([text]) => text.trim().toLowerCase()).values()]
  const added = spellings.map((same) => [same[0]?.[0] ?? '', sumBy(same, ([, count]) => count)] as const)
  return {
    ...column,
    values: new Map([...column.values, ...added]),
    missing: new Map([...column.missing].filter(([text]) => text.trim() === '')),
    markers: added.map(([text]) => text),
  }
}

/** Finds the category columns whose values may name people. As inputs, their values would appear in a manifest. */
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

/** Whether the column's name suggests people. A yes/no column, such as `student`, does not count. */
const isNamedPerson = ({ name, values }: Profile): boolean =>
  PERSON.test(toPlain(name)) && ![...values.keys()].every((text) => /^(?:y(?:es)?|no?)$/i.test(text))

/** Splits the rows into one time series per device. `keys` are the device's ID columns, which are guessed if empty. */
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

/** Parses in double precision. Nodes read numbers as float32, which would round large counts. */
const readCounts = (texts: readonly string[]): number[] =>
  texts.map((text) => Number.parseFloat(text)).filter((value) => !Number.isNaN(value))

/** Whether the column holds row numbers: integers that never repeat, and that ascend or fill half of their range. */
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

/** Whether the column is a counter, such as a message number. An age, which restarts with each new engine, is not. */
function countsUp(column: RowProfile, series: readonly Series[]): boolean {
  if (!column.isNumeric) return false
  const all = series.map(({ node, rows }) => readCounts(rows.map((row) => column.cells[node]?.[row] ?? '')))
  const long = all.filter(({ length }) => length > MIN_STEPS)
  return long.length > 0 && long.every(risesEvenly) && !restartsLater(all, series)
}

/** Whether the values rise in roughly equal steps. They may be fractions, as a row may average several messages. */
function risesEvenly(values: readonly number[]): boolean {
  const steps = listSteps(values)
  const usual = Math.round(getQuantile(steps, UNIT_QUANTILE))
  const regular = steps.filter((step) => {
    const multiple = Math.min(REGULAR.lost, Math.max(1, Math.round(step / usual)))
    return Math.abs(step - multiple * usual) <= usual / REGULAR.jitterParts
  })
  // A counter of 8, 16 or 32 bits may drop when it wraps around.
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

/** Whether the count restarts for each series, as when engines enter service in different months, all at cycle 1. */
function restartsLater(all: readonly (readonly number[])[], series: readonly Series[]): boolean {
  const [most = []] = [...Map.groupBy(series, (_, at) => all[at]?.[0]).values()].sort(
    (one, other) => other.length - one.length,
  )
  const firstMs = most.reduce((least, { laterMs }) => Math.min(least, laterMs), Infinity)
  return 2 * most.length > series.length && most.some(({ startMs }) => startMs > firstMs)
}

/** Whether the column identifies the device: each device has one constant value, and no two have the same. */
function namesEach(column: RowProfile, devices: readonly RowProfile[]): boolean {
  const { cells, missing, values } = column
  // A column of 0 and 1 is a state, not an address, even if one machine is always on and the other always off.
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
