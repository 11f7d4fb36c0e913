/*
 * Summarizes a column. Pure. These rules protect rare values. N is the floor, and counts groups if the rows have any.
 * - A value is listed only if at least N rows have it.
 * - A quantile loses digits until N rows round to the same number. N rows must also lie on each side of that number.
 * - Shares have one significant digit. If fewer than N rows have unlisted values, the shares ignore those rows.
 */
import { isNamedLikeSubject, toPlain } from '#data-readers/cells/names.ts'
import { type Cells, listSteps } from '#data-readers/cells/table.ts'
import { normalizeCell } from '#data-readers/table/classes.ts'
import { isMissing, MAYBE_VALUE } from '#data-readers/table/missing.ts'
import { parseNumber } from '#data-readers/table/parse-cell.ts'
import { sumBy } from '#util/sum.ts'
import { toShortestDecimal } from '#util/text/float32.ts'
import type { Candidates } from './candidates.ts'
import { type ColumnDescription, MAX_LISTED, MAX_NUMBER, MAX_TEXT_LENGTH, PERCENTS } from './format.ts'

export interface Floor {
  readonly count: number
  /** The group of each row, if the floor counts groups. A row without a group counts for nothing. */
  readonly groups?: readonly (string | undefined)[] | undefined
  /** Set if nobody has said which column names the person. */
  readonly candidates?: Candidates | undefined
}

type Summary = Omit<ColumnDescription, 'name'>

/** The rows that have one value, in any spelling. */
interface Value {
  readonly text: string
  readonly number: number
  readonly rows: number[]
}

export const TIME = /\d{1,4}([-./])\d\d?\1\d{1,4}|\d:\d\d|^\d\d?[ -]\p{L}{3,}\.?[ -]\d{2,4}$/u
/** Such as the postal code 01234. */
const CODE = /^0\d\d+$/
/** These point to one person, however many rows repeat them. */
const PERSONAL =
  /^(?:(?:first|last|full|sur|given|family|middle|maiden|vor|nach)?name|ssn|email|phone|address|street|dob)$/
const SENTINEL = /^-9{3,}$/
/** This share of the cells decides the type, so that a few odd ones do not show. */
const MOST = 0.9
/** Numbers with more different values get quantiles. */
const MAX_DISCRETE = 30
/** A number that has this share of the rows, as 0 often does, would hide the others' quantiles. */
const DOMINANT = 0.2
/** A quantile's finest step is at most this share of its distance from the median, or of the interquartile range. */
const PRECISION = 0.25
/** The step grows by these factors if too few values round to the same number. */
const STEPS = [1, 2, 5, 10, 20]

/** Returns undefined if too few rows have a value. In JSON, the name of such a column may be a rare value too. */
export function summarizeColumn(
  { first, size, unit }: Cells,
  name: string,
  floor: Floor,
): Summary | undefined {
  const all = listValues(first, floor)
  if (!reaches(all, floor)) return undefined
  if (size !== undefined) return { type: 'Array' }
  const isMost = (test: (value: Value) => boolean): boolean =>
    countRows(all.filter(test)) >= MOST * countRows(all)
  const isNumeric = isMost(({ number }) => !Number.isNaN(number))
  if (!isNumeric && isMost(({ text }) => TIME.test(text))) return { type: 'Time' }
  const isWhole = !isNumeric || isMost(({ number }) => Number.isInteger(number))
  if (PERSONAL.test(toPlain(name))) return { type: 'Identifier' }
  if (isWhole && (isNamedLikeSubject(name) || countsRows(all))) return { type: 'Identifier' }
  return isNumeric
    ? { type: 'Number', unit, ...summarizeNumbers(all, floor) }
    : summarizeTexts(all, first, floor)
}

function findCommon(all: readonly Value[], floor: Floor): { common: Value[]; isListable: boolean } {
  const common = all.filter((value) => value.text.length <= MAX_TEXT_LENGTH && reaches([value], floor))
  return { common, isListable: common.length <= MAX_LISTED && countRows(common) >= countRows(all) / 2 }
}

function summarizeTexts(known: readonly Value[], cells: readonly string[], floor: Floor): Summary {
  // In a text column, a word like "none" may be a category instead of a missing value, as in none, mild, severe.
  const all = cells.some((text) => MAYBE_VALUE.test(text)) ? listValues(cells, floor, true) : known
  const { common, isListable } = findCommon(all, floor)
  return isListable ? { type: 'Category', ...share(common, all, floor) } : { type: 'Text' }
}

function summarizeNumbers(all: readonly Value[], floor: Floor): Omit<Summary, 'type'> {
  const { common, isListable } = findCommon(all, floor)
  if (isListable && all.length <= MAX_DISCRETE) return share(common, all, floor)
  const dominant = DOMINANT * countRows(all)
  const isApart = ({ number, rows }: Value): boolean =>
    Number.isNaN(number) || SENTINEL.test(String(number)) || rows.length >= dominant
  const listed = common.filter(isApart).slice(0, MAX_LISTED)
  const others = all.filter((value) => !Number.isNaN(value.number) && !listed.includes(value))
  return { ...(listed.length > 0 && share(listed, all, floor)), ...findQuantiles(others, floor) }
}

/** The values come in the order of their first rows. */
function listValues(cells: readonly string[], { groups }: Floor, keepsWords = false): Value[] {
  const rows = [...cells.keys()].filter((row) => !groups || groups[row] !== undefined)
  const spelled = [...Map.groupBy(rows, (row) => cells[row] ?? '')].filter(
    ([text]) => !isMissing(text) || (keepsWords && MAYBE_VALUE.test(text)),
  )
  return [...Map.groupBy(spelled, ([text]) => normalizeCell(text))].map(([normal, same]) => {
    const parsed = CODE.test(normal) ? NaN : readAsWritten(normal)
    const [[usual] = ['']] = same.toSorted(([, one], [, other]) => other.length - one.length)
    const number = Math.abs(parsed) <= MAX_NUMBER / 10 ? parsed : NaN
    return {
      text: Number.isNaN(number) ? usual : String(number),
      number,
      rows: same.flatMap(([, own]) => own),
    }
  })
}

/** Shows 3.4 instead of its float32, and keeps all digits of a whole number. */
function readAsWritten(normal: string): number {
  return /^-?\d+$/.test(normal)
    ? Number(normal)
    : (toShortestDecimal(parseNumber(normal)?.value ?? NaN) ?? NaN)
}

const countRows = (values: readonly Value[]): number => sumBy(values, ({ rows }) => rows.length)

function reaches(values: readonly Value[], { count, groups, candidates }: Floor): boolean {
  const found = new Set<string | number | undefined>()
  const isEnough = (row: number): boolean => found.add(groups ? groups[row] : row).size >= count
  return values.some(({ rows }) => rows.some(isEnough)) && (candidates?.areCommon(values) ?? true)
}

function countsRows(all: readonly Value[]): boolean {
  const rises = listSteps(all.map(({ number }) => number)).filter((step) => step === 1)
  return rises.length >= MOST * countRows(all)
}

/** The values are sorted by their text, because an order by frequency would tell more than the shares do. */
function share(listed: readonly Value[], all: readonly Value[], floor: Floor): Omit<Summary, 'type'> {
  const others = [...new Set(all).difference(new Set(listed))]
  const hasOthers = reaches(others, floor)
  const total = countRows(hasOthers ? all : listed)
  const round = (values: readonly Value[]): number => Number((countRows(values) / total).toPrecision(1))
  const values = listed
    .toSorted((one, other) => one.number - other.number || (one.text < other.text ? -1 : 1))
    .map((value): [string, number] => [value.text, round([value])])
  return { values: Object.fromEntries(values), ...(hasOthers && { others: round(others) }) }
}

function findQuantiles(values: readonly Value[], floor: Floor): Pick<Summary, 'quantiles'> {
  if (!reaches(values, floor)) return {}
  const sorted = Float64Array.from(values.flatMap(({ number, rows }) => rows.map(() => number))).sort()
  const at = (percent: number): number => sorted[Math.floor((percent / 100) * sorted.length)] ?? NaN
  const have = (test: (number: number) => boolean): boolean =>
    reaches(
      values.filter(({ number }) => test(number)),
      floor,
    )
  const isInside = (value: number): boolean => have((each) => each < value) && have((each) => each > value)
  const found: [string, number][] = []
  for (const percent of PERCENTS.filter((each) => isInside(at(each)))) {
    const exact = at(percent)
    const range = Math.max(at(75) - at(25), Math.abs(exact - at(50))) || Math.abs(exact) || 1
    const finest = 10 ** Math.floor(Math.log10(PRECISION * range))
    const step = STEPS.map((factor) => factor * finest).find(
      (each) => each <= range && have((number) => Math.round(number / each) === Math.round(exact / each)),
    )
    const rounded = step && Number((Math.round(exact / step) * step).toPrecision(12))
    if (rounded !== undefined && isInside(rounded) && rounded >= (found.at(-1)?.[1] ?? -Infinity))
      found.push([`p${percent}`, rounded])
  }
  return found.length > 0 ? { quantiles: Object.fromEntries(found) } : {}
}

/** Keeps at most two digits, and no step that is smaller than the floor. */
export function roundCount(count: number, floor: number): number {
  const step = Math.max(floor, 10 ** (Math.floor(Math.log10(count)) - 1))
  return Math.round(count / step) * step
}
