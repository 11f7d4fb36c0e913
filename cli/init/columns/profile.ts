// Decides what each column holds, from the cells of all nodes.
import { hasIdName } from '#data-readers/cells/names.ts'
import { type Cells, type ColumnTable, listSteps } from '#data-readers/cells/table.ts'
import { isLong, normalizeClass } from '#data-readers/table/classes.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { isMissing, MAYBE_VALUE } from '#data-readers/table/missing.ts'
import { parseNumber } from '#data-readers/table/parse-cell.ts'
import { parseTimeOfDay } from '#data-readers/time/parse-time.ts'
import { EMPTY, measure, type Moments, pool } from '#federation/coordinator/summary/moments.ts'
import { spreadIndices } from '#simulation/fleet/listed-files.ts'
import { sum, sumBy } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import { listNotations } from './notations.ts'

/** The kinds of columns, each with the reason to leave such a column out. */
export const REASONS = {
  number: 'the model has no input for it',
  category: 'the model takes only numbers',
  time: 'a date',
  clock: 'a time of day',
  identifier: 'an identifier',
  weight: "a sample weight, which counts once you name it in the data set's weightColumn",
  text: 'free text, or too many different values',
  subject: 'it seems to number subjects, so a model could only memorize it',
  sparse:
    'too few rows with a label have a value; if its cells are merged, or also apply to other rows, fill them in',
  counter: 'it counts up and never restarts',
  address: 'constant for each subject, and different for all of them',
  person: 'its values may name people, and the manifests would list them',
  constant: 'always the same',
  empty: 'always empty',
  withheld: 'an array, or the descriptions show fewer than two of its values',
  absent: 'not in all of the data',
}
type Kind = keyof typeof REASONS

/** The statistics of a column. Every data source (files, a sensor or sites) provides them. */
export interface Profile {
  readonly name: string
  readonly kind: Kind
  /** How often each cell occurs on each node, and then in the test set. */
  readonly counts: readonly ReadonlyMap<string, number>[]
  /** Estimates the column's count, mean and variance: one entry per node, and a last one for the test set, if any. */
  readonly measure: () => Moments[]
  /** Set if `values` lacks some of the column's numbers, because a site reported only their quantiles. */
  readonly hasUnlisted?: boolean
  /** The number of rows with each value, in sorted order. Spellings that nodes read as one value are merged. */
  readonly values: ReadonlyMap<string, number>
  /** The number of rows with each cell that stands for a missing value. */
  readonly missing: ReadonlyMap<string, number>
  /** Texts such as NA that usually mean "missing", but are kept as categories of this column. */
  readonly markers?: readonly string[]
  /** Set if the column comes from a sensor field that counts up with each message, such as a sequence number. */
  readonly isCount?: boolean
  /** Set if the user has named the column in `--category` or `--number`. */
  readonly answer?: 'category' | 'number'
  readonly isNumeric: boolean
  readonly isInteger: boolean
  /** The number of elements of an array. */
  readonly size?: number | undefined
  readonly unit?: string | undefined
}

/** A column whose cells are known, not only its statistics. The same index in two columns is the same row. */
export interface RowProfile extends Profile {
  /** The first cells of each node. */
  readonly cells: readonly (readonly string[])[]
  /** The first cells of the test set. */
  readonly testCells?: readonly string[] | undefined
}

export const hasRows = (column: Profile | undefined): column is RowProfile =>
  column !== undefined && 'cells' in column

/** The statistics of a column on one node, without its rows, as in a site's description. */
export interface ColumnSummary extends Omit<Cells, 'first'> {
  /** The count, mean and variance of the numbers that a site summarized instead of listing them in `counts`. */
  readonly unlisted?: Moments | undefined
}

interface Table<Part> {
  readonly rows: number
  readonly columns: ReadonlyMap<string, Part>
}

type Unclassified = Omit<Profile, 'kind'>

/** A value in fewer rows may point to a person. */
export const RARE_ROWS = 5
export const MAX_CLASSES = 1024
const MAX_CATEGORIES = 100
const MAX_NAME_LENGTH = 256
/** A column of numbers may have this many words, such as Offline. */
const MAX_MARKERS = 8
const SENTINEL = /^-9{3,}$/
/** Such as the postal code 01234. */
const CODE = /^0\d+$/
const WEIGHT_NAME = /^(?:sample|sampling|case|instance|row)[\W_]?weights?$/i
/** A column with more than `values` values is free text if over one row in `rowsPerRare` has a rare one. */
const SCATTERED = { values: 10, rowsPerRare: 5 }
/** In its first `rows`, a counter has `share` of its steps within one part in `jitterParts` of the expected one. */
const COUNTER = { rows: 1000, share: 0.95, jitterParts: 100 }
/** The most cells per node from which to estimate mean and deviation. The scales need only one significant digit. */
const MAX_MEASURED = 2000
const TIME_NAME = /time|date|^(?:ts|t|epoch|step)$/i

const hasDigit = (text: string): boolean => /\d/.test(text)
const isPadded = (text: string): boolean => /^0\d/.test(text)
export const listNames = (columns: readonly { name: string }[]): string[] => columns.map(({ name }) => name)
export const formatNames = (columns: readonly { name: string }[]): string => formatCells(listNames(columns))
export const formatCells = (texts: readonly string[]): string => formatList(texts.map(quote), 10)
export const toNumber = (text: string): number => parseNumber(text)?.value ?? NaN

/** The test set adds its values, because it is read with the same categories. */
export function profileColumns(nodes: readonly ColumnTable[], test?: ColumnTable): RowProfile[] {
  const tables = test ? [...nodes, test] : nodes
  return alignColumns(nodes, test).map(([name, found]) => {
    const cells = found.slice(0, nodes.length).map((column) => column?.first ?? [])
    const profile = profileColumn(name, found, cells, (missing) =>
      found.map((part, at) => measureCells(part?.first ?? [], missing, tables[at]?.rows ?? 0)),
    )
    return { ...profile, cells, testCells: found[nodes.length]?.first }
  })
}

export function profileSummaries(nodes: readonly Table<ColumnSummary>[]): Profile[] {
  const measureSummary = (part: ColumnSummary | undefined, missing: Profile['missing']): Moments =>
    [...(part?.counts ?? [])]
      .filter(([text]) => !missing.has(text) && Number.isFinite(toNumber(text)))
      .map(([text, count]) => ({ count, mean: toNumber(text), squares: 0 }))
      .reduce(pool, part?.unlisted ?? EMPTY)
  return alignColumns(nodes).map(([name, found]) =>
    profileColumn(name, found, [], (missing) => found.map((part) => measureSummary(part, missing))),
  )
}

/** Matches columns across tables by name. Each name gets one entry per table, undefined if the table lacks it. */
function alignColumns<Part>(
  nodes: readonly Table<Part>[],
  test?: Table<Part>,
): (readonly [string, (Part | undefined)[]])[] {
  const tables = test ? [...nodes, test] : nodes
  const indexes = tables.map(
    ({ columns }) => new Map([...columns].map(([name, cells]) => [toLooseName(name), cells])),
  )
  const all = nodes.flatMap(({ columns }) => [...columns.keys()])
  const respelled = new Set(indexes[0]?.keys())
  const names = new Set(
    all.filter((name) => nodes[0]?.columns.has(name) === true || !respelled.has(toLooseName(name))),
  )
  return [...names].map((name) => [
    name,
    tables.map(({ columns }, at) => columns.get(name) ?? indexes[at]?.get(toLooseName(name))),
  ])
}

function profileColumn(
  name: string,
  found: readonly (ColumnSummary | undefined)[],
  cells: RowProfile['cells'],
  measureParts: (missing: Profile['missing']) => Moments[],
): Profile {
  const present = found.filter((part) => part !== undefined)
  const hasUnlisted = present.some(({ unlisted }) => unlisted)
  const sorted = sortValues(present, hasUnlisted)
  let moments: Moments[] | undefined
  const column = {
    name,
    counts: found.map((part) => part?.counts ?? new Map<string, number>()),
    measure: () => (moments ??= measureParts(sorted.missing)),
    hasUnlisted,
    size: present[0]?.size,
    unit: present.find(({ unit }) => unit)?.unit,
    ...sorted,
  }
  return { ...column, kind: present.length < found.length ? 'absent' : findKind(column, cells) }
}

function measureCells(first: readonly string[], missing: Profile['missing'], rows: number): Moments {
  const picked = Array.from(spreadIndices(first.length, MAX_MEASURED), (row) => first[row] ?? '')
  const values = picked.filter((text) => !missing.has(text)).map(toNumber)
  const { count, mean, squares } = measure(values.filter(Number.isFinite))
  const factor = rows / picked.length
  return count === 0 ? EMPTY : { count: count * factor, mean, squares: squares * factor }
}

export const countDistinct = ({ values, hasUnlisted }: Unclassified): number =>
  hasUnlisted ? Infinity : values.size

function sortValues(
  columns: readonly ColumnSummary[],
  hasUnlisted: boolean,
): Pick<Profile, 'values' | 'missing' | 'isNumeric' | 'isInteger'> {
  const counts = new Map<string, number>()
  for (const column of columns)
    for (const [text, count] of column.counts) counts.set(text, (counts.get(text) ?? 0) + count)
  const numbers = new Map([...counts.keys()].map((text) => [text, toNumber(text)]))
  const isWord = (text: string): boolean => Number.isNaN(numbers.get(text))
  const words = [...counts.keys()].filter((text) => isWord(text) && !isMissing(text))
  const distinct = hasUnlisted ? Infinity : [...counts.keys()].filter((text) => !isWord(text)).length
  // Beside a code such as 038, a word is another code.
  const allowsWords =
    distinct > 2 * MAX_MARKERS && !(words.some(hasDigit) && [...counts.keys()].some(isPadded))
  const isNumeric = distinct > 0 && words.length <= (allowsWords ? MAX_MARKERS : 0)
  // Beside a single value, a marker is the other value, as - is beside +.
  const isMarker = (text: string): boolean =>
    text === '' || (words.length + distinct !== 1 && !MAYBE_VALUE.test(text))
  const lacksValue = (text: string): boolean =>
    isNumeric ? isWord(text) || SENTINEL.test(String(numbers.get(text))) : isMissing(text) && isMarker(text)
  const present = [...counts].filter(([text]) => !lacksValue(text)).sort(([, one], [, other]) => other - one)
  // One table does not write one number in two ways, such as 038 and 38.
  const hasTwins = columns.some((own) =>
    [...own.counts.keys()].some((text) => isPadded(text) && own.counts.has(String(numbers.get(text)))),
  )
  const spellings = Map.groupBy(present, ([text]) => {
    if (isWord(text)) return normalizeClass(text)
    if (!isNumeric || hasTwins) return text.toLowerCase()
    return isLong(numbers.get(text) ?? 0) ? normalizeClass(text) : numbers.get(text)
  })
  const values = [...spellings.values()]
    .map((same) => [same[0]?.[0] ?? '', sumBy(same, ([, count]) => count)] as const)
    .sort(
      ([one], [other]) =>
        (isNumeric && (numbers.get(one) ?? 0) - (numbers.get(other) ?? 0)) || (one < other ? -1 : 1),
    )
  return {
    values: new Map(values),
    missing: new Map([...counts].filter(([text]) => lacksValue(text))),
    isNumeric,
    isInteger: isNumeric && !hasUnlisted && values.every(([text]) => Number.isInteger(numbers.get(text))),
  }
}

function findKind(column: Unclassified, cells: RowProfile['cells']): Kind {
  const { values, isNumeric, size } = column
  if (countDistinct(column) === 0) return 'empty'
  if (size !== undefined || column.hasUnlisted) return isNumeric ? findNumberKind(column) : 'text'
  if (values.size === 1 && (isNumeric || column.missing.size === 0)) return 'constant'
  if (holdsTimes(column)) return 'time'
  if (isNamedIdentifier(column)) return 'identifier'
  return isNumeric ? findNumberKind(column, cells) : findTextKind(column)
}

const isNamedIdentifier = ({ name, isNumeric, isInteger }: Unclassified): boolean =>
  hasIdName(name) && (isInteger || !isNumeric)

/** Ten digits are a Unix time or a telephone number, so numbers also need a fitting name. */
function holdsTimes(column: Unclassified): boolean {
  return (!column.isNumeric || TIME_NAME.test(column.name)) && listNotations(column).length > 0
}

function findNumberKind(column: Unclassified, cells: RowProfile['cells'] = []): Kind {
  const { name, values, isInteger } = column
  if (countsRows(column, cells)) return 'counter'
  if (WEIGHT_NAME.test(name)) return 'weight'
  const isCode = values.size > 2 && [...values.keys()].some((text) => CODE.test(text) && text.length > 2)
  return isInteger && isCode ? findTextKind(column) : 'number'
}

export function isListable(column: Unclassified): boolean {
  const { size, values, missing } = column
  const fits =
    size === undefined && countDistinct(column) + missing.size - Number(missing.has('')) <= MAX_CLASSES
  return fits && [...values.keys()].every(({ length }) => length <= MAX_NAME_LENGTH)
}

function findTextKind(column: Unclassified): Kind {
  const { values } = column
  const texts = [...values.keys()]
  if (texts.every((text) => /[:.]/.test(text) && parseTimeOfDay(text) !== undefined)) return 'clock'
  const rows = sum(values.values())
  const rareRows = sumBy(values.values(), (count) => (count < RARE_ROWS ? count : 0))
  const isScattered =
    values.size > rows / 2 || (values.size > SCATTERED.values && rareRows > rows / SCATTERED.rowsPerRare)
  return values.size <= MAX_CATEGORIES && isListable(column) && !isScattered ? 'category' : 'text'
}

/** Whether the numbers rise by 1 from row to row, or steadily under a name such as `time`. */
function countsRows({ name, isInteger }: Unclassified, cells: RowProfile['cells']): boolean {
  const isTime = TIME_NAME.test(name)
  if (!isInteger && !isTime) return false
  const starts = cells.map((first) => first.slice(0, COUNTER.rows))
  // The hour of the day rises too, but it repeats.
  if (starts.some((first) => new Set(first).size < first.length * COUNTER.share)) return false
  const steps = starts.flatMap((first) => listSteps(first.map(toNumber)))
  const expected = isTime ? (steps[0] ?? 0) : 1
  const regular = steps.filter((step) => Math.abs(step - expected) < expected / COUNTER.jitterParts)
  return regular.length > steps.length * COUNTER.share
}
