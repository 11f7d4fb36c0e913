// Finds the columns that number patients, users or engines, by their values as well as their names.
import { isNamedLikeSubject, NUMBER, PERSON, THING, toPlain } from '#data-readers/cells/names.ts'
import { sum, sumBy } from '#util/sum.ts'
import { type Profile, type RowProfile, toNumber } from './profile.ts'

export interface Subject {
  readonly column: RowProfile
  /** A person's rows are held out together even if they are sorted by time. */
  readonly isPerson: boolean
  /** Whether the name alone says what the column is. */
  readonly isNamed: boolean
  /** The number of different values on the node that has the fewest. */
  readonly fewest: number
}

interface Layout {
  /** For each node: the number of rows of each value, in the order of their first rows. */
  readonly sizes: readonly ReadonlyMap<string, number>[]
  readonly distinct: number
  /** The number of runs of equal cells. */
  readonly runs: number
}

/** Column names that hint at a subject. They are weak evidence, because `engine` may also be an engine's size. */
const HINT = new RegExp(
  `engine|vehicle|asset|battery|serial|trial|run|case|driver|player|client|pat|${NUMBER}$`,
)
/** Nodes may hold different periods or age groups, and their rows may be sorted by them. */
export const QUANTITY = /time|date|year|^yr|month|mnth|week|day|doy|hour|cycle|age$|period|step|visit/
/** With this many values on each node, a name is evidence enough. */
export const MANY_SUBJECTS = 10
export const FEW_SUBJECTS = 3
const MAX_COUNTED = 2000
const MIN_COUNTED_RISES = 0.8
const MIN_VALUES_PER_MISSING = 50
/** The mean number of rows that each value needs. */
const MIN_REPEATS = { person: 1.1, other: 1.5 }
const MAX_RUNS_PER_VALUE = 1.5
const MIN_RUN_ROWS = 3
const FULL_NAME = /^\p{Lu}[\p{L}'.-]*,?(?: [\p{L}'.-]+){0,2} \p{Lu}[\p{L}'.-]*$/u
/** A column holds people's names if 70 % of its values look like "Ann Lee", and 70 % of their words are distinct. */
const MIN_NAMES = 0.7
export const MIN_UNSHARED = 0.9

/** Whether the column's values may be names of something, and nearly every row has one. */
export function mayIdentify(column: RowProfile): boolean {
  const { missing, values } = column
  return isDiscrete(column) && sum(missing.values()) <= sum(values.values()) / MIN_VALUES_PER_MISSING
}

export function isDiscrete({ kind, isInteger, size }: RowProfile): boolean {
  if (size !== undefined) return false
  return kind === 'number' || kind === 'constant'
    ? isInteger
    : ['category', 'identifier', 'counter', 'text'].includes(kind)
}

/** Returns the columns that may identify subjects, likeliest first. They may still include attributes, such as age. */
export function rateSubjects(columns: readonly RowProfile[]): Subject[] {
  const rated = columns.filter(mayIdentify).flatMap((column) => rate(column, columns) ?? [])
  return rated.sort((one, other) => other.score - one.score)
}

export function findSubjects(columns: readonly RowProfile[]): Subject[] {
  const rated = rateSubjects(columns)
  // What never changes for a subject describes it, as a patient's age does, unless it numbers a larger group.
  return rated.filter(
    ({ column, isNamed }, at) =>
      isNamed ||
      toPlain(column.name).endsWith('id') ||
      !rated.slice(0, at).some((better) => isConstantWithin(column, better.column)),
  )
}

function rate(column: RowProfile, columns: readonly RowProfile[]): (Subject & { score: number }) | undefined {
  const { name, cells } = column
  const isPerson = PERSON.test(toPlain(name))
  const isNamed = isNamedLikeSubject(name)
  if (!isNamed && QUANTITY.test(toPlain(name))) return undefined
  const layout = describeLayout(column)
  const fewest = Math.min(...layout.sizes.map(({ size }) => size))
  const subject = { column, isPerson, isNamed, fewest }
  const repeats = sumBy(cells, ({ length }) => length) / layout.distinct
  // Such a number is no input, although there are no rows to keep together.
  if (repeats < MIN_REPEATS[isPerson ? 'person' : 'other'])
    return isPerson ? { ...subject, fewest: 0, score: 0 } : undefined
  const points = isNamed ? rateNamed(subject, layout, columns) : rateUnnamed(subject, layout, columns)
  return points === undefined ? undefined : { ...subject, score: points }
}

function rateNamed(
  { column, isPerson, fewest }: Subject,
  layout: Layout,
  columns: readonly RowProfile[],
): number | undefined {
  const isWord = isPerson || THING.test(toPlain(column.name))
  const isApart = areApart(layout)
  const isRun = isContiguous(layout)
  if (!isWord && !isApart && countsWithinSubjects(column, columns)) return undefined
  const isNumbering = (isRun || isPerson) && fewest >= FEW_SUBJECTS && isNumbered(column)
  if (fewest < MANY_SUBJECTS && !isApart && !isNumbering) return undefined
  return 10 + sum([4 * Number(isPerson), 2 * Number(isWord), Number(isApart), Number(isRun)])
}

/** Whether the column counts visits (1, 2, 3…). Unlike a patient ID, a visit number has no constant age or sex. */
const countsWithinSubjects = (column: RowProfile, columns: readonly RowProfile[]): boolean =>
  isCounter(column) && !isDescribed(column, columns)

/** One sign alone also fits a sorted quantity, or a node that measures in another unit. */
function rateUnnamed(
  { column, fewest }: Subject,
  layout: Layout,
  columns: readonly RowProfile[],
): number | undefined {
  const isApart = areApart(layout)
  const isRun = isContiguous(layout)
  const isRising = isRun && ascends(column, layout)
  const isOwn = isApart || isPanel(column, layout)
  if (fewest < FEW_SUBJECTS || layout.distinct < 2 * FEW_SUBJECTS || !(isOwn || isRising)) return undefined
  const others = columns.filter((other) => other !== column && other.values.size > 1)
  const signs = [
    isApart,
    isRun,
    HINT.test(toPlain(column.name)),
    isOwn && layout.sizes.every((sizes) => new Set(sizes.values()).size === 1),
    isDescribed(column, columns),
    isRun && others.some((other) => other.isNumeric && isCounter(other, column)),
  ].filter(Boolean).length
  return signs >= (isNumbered(column) ? 2 : 3) ? signs + Number(isRising) + 2 * Number(isApart) : undefined
}

const ascends = (column: RowProfile, { sizes }: Layout): boolean =>
  isNumbered(column) && sizes.every((own) => isAscending([...own.keys()]))

/** Whether a text column looks like the IDs of panel data: many values, each in one block of consecutive rows. */
const isPanel = ({ isNumeric }: RowProfile, layout: Layout): boolean =>
  !isNumeric && isContiguous(layout) && layout.sizes.every(({ size }) => size >= MANY_SUBJECTS)

/** Whether another column is constant for each value of this one, as the age is for each patient. */
const isDescribed = (column: RowProfile, columns: readonly RowProfile[]): boolean =>
  columns.some(
    (other) =>
      other !== column && other.values.size > 1 && isConstantWithin(other, column) && !isSortedLike(other),
  )

/** Whether the values look like people's names: a few capitalized words each, with few words repeated among them. */
export function hasNameForm({ name, values, isNumeric }: Profile): boolean {
  if (isNumeric || values.size < FEW_SUBJECTS) return false
  if (values.size >= MANY_SUBJECTS && toPlain(name).endsWith('name')) return true
  const names = [...values.keys()].filter((text) => FULL_NAME.test(text))
  const words = names.flatMap((text) => text.split(/[ ,]+/))
  return names.length >= MIN_NAMES * values.size && new Set(words).size >= MIN_NAMES * words.length
}

/** Whether most rows repeat the previous row's value, as in an ID column where each subject's rows are adjacent. */
export function comesInRuns(column: RowProfile): boolean {
  return sumBy(column.cells, ({ length }) => length) >= MIN_RUN_ROWS * describeLayout(column).runs
}

function describeLayout({ cells }: RowProfile): Layout {
  let runs = 0
  const sizes = cells.map((first) => {
    const own = new Map<string, number>()
    for (const [row, text] of first.entries()) {
      own.set(text, (own.get(text) ?? 0) + 1)
      runs += Number(text !== first[row - 1])
    }
    return own
  })
  return { sizes, runs, distinct: sumBy(sizes, ({ size }) => size) }
}

const isContiguous = ({ runs, distinct }: Layout): boolean => runs <= MAX_RUNS_PER_VALUE * distinct
const isNumbered = ({ values }: RowProfile): boolean => [...values.keys()].every((text) => /\d/.test(text))
const { compare } = new Intl.Collator('en', { numeric: true })
const isAscending = (texts: readonly string[]): boolean =>
  texts.every((text, at) => at === 0 || compare(texts[at - 1] ?? '', text) < 0)

/** A class of a sorted quantity, such as an age group, never returns to an earlier value. */
function isSortedLike(column: RowProfile): boolean {
  const { runs, distinct } = describeLayout(column)
  return runs === distinct
}

/** Whether the nodes share few values. */
function areApart({ sizes, distinct }: Layout): boolean {
  return sizes.length > 1 && new Set(sizes.flatMap((own) => [...own.keys()])).size >= MIN_UNSHARED * distinct
}

/** Whether most rows add 1. With `within`, any rise will do, if it starts again when that column changes. */
export function isCounter({ cells }: RowProfile, within?: RowProfile): boolean {
  const fitting = cells.map((first, node) => {
    const numbers = first.slice(0, MAX_COUNTED).map(toNumber)
    const keys = within?.cells[node] ?? []
    const getStep = (row: number): number => (numbers[row] as number) - (numbers[row - 1] ?? NaN)
    const starts = [...numbers.keys()].filter((row) => row > 0 && keys[row] !== keys[row - 1])
    const rises = sumBy(numbers.keys(), (row) => Number(within ? getStep(row) > 0 : getStep(row) === 1))
    return (
      rises >= MIN_COUNTED_RISES * (numbers.length - starts.length - 1) &&
      starts.every((row) => getStep(row) <= 0)
    )
  })
  return fitting.every(Boolean)
}

export function isConstantWithin({ cells }: RowProfile, group: RowProfile): boolean {
  return cells.every((first, node) => {
    const known = new Map<string | undefined, string>()
    return first.every((text, row) => {
      const key = group.cells[node]?.[row]
      if (!known.has(key)) known.set(key, text)
      return known.get(key) === text
    })
  })
}

/** Whether the column has many values and the nodes hardly share any, as with each hospital's patients or staff. */
export function staysOnNodes(column: RowProfile): boolean {
  const layout = describeLayout(column)
  return layout.distinct >= Math.max(MANY_SUBJECTS, FEW_SUBJECTS * layout.sizes.length) && areApart(layout)
}
