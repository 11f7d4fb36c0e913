// Finds the columns that may hold IDs, such as those of patients, hospital stays or wards. It works on unsorted rows,
// and stays fast on wide tables by comparing each column with only a sample of the others.
import { isNamedLikeSubject, PERSON, toPlain } from '#data-readers/cells/names.ts'
import { listSteps } from '#data-readers/cells/table.ts'
import { spreadIndices } from '#simulation/fleet/listed-files.ts'
import { sumBy } from '#util/sum.ts'
import { type RowProfile, toNumber } from '../columns/profile.ts'
import {
  findSubjects,
  hasNameForm,
  isCounter,
  isDiscrete,
  MANY_SUBJECTS,
  MIN_UNSHARED,
  QUANTITY,
} from '../columns/subjects.ts'

type Repeat = readonly [node: number, firstRow: number, row: number]

export interface Identifier {
  readonly column: RowProfile
  /** The number of different values, summed over the nodes. */
  readonly units: number
  /** A sample of pairs of rows with the same ID: the ID's first row and a later one. */
  readonly repeats: readonly Repeat[]
  /** The number of other columns that are constant for each ID, as age and sex are for a patient. */
  readonly attributes: number
  /** Whether the values look like assigned IDs, such as consecutive or long numbers, and not like measurements. */
  readonly isCode: boolean
  readonly isPerson: boolean
  /** Whether there are several nodes, and they share almost none of the values. */
  readonly isApart: boolean
}

const MAX_MISSING_SHARE = 0.25
const MAX_COMPARED = { columns: 64, rows: 2000 }
/** A patient's age may differ between 1 % of the compared rows and still count as constant, to allow for typos. */
const MAX_EXCEPTIONS = 0.01
/**
 * The share of a column's values that must occur in several rows for it to count as an ID column. 1 % suffices if the
 * values look like IDs (`isCode`). Other columns need 15 %, because measurements also repeat by chance.
 */
const MIN_REPEATED = { code: 0.01, other: 0.15 }
/** A column whose values occur on several nodes needs 30 distinct values per node to be an ID, not a category. */
const MIN_SHARED_UNITS = 30
/** The evidence that `variesFreely` requires. A rare flag, almost always 0, is constant for most IDs by mere luck. */
const MIN_AGREEMENTS = 10
/** Numbers with this many digits look like IDs. Weights in grams and postal codes have fewer. */
const MIN_CODE_DIGITS = 6
/** Numbers look like consecutive IDs if 90 % of the gaps between them are the smallest gap, as in 101, 102, 103…. */
const MIN_DENSE_SHARE = 0.9
/** If the median gap between numbers is at least 10 times the smallest, they are unlikely to repeat by chance. */
const MIN_SPARSE_RATIO = 10
/** A column with 0, 1, 2… 100 may hold percentages. One that continues beyond 100 is more likely to hold IDs. */
const MAX_SCALE_VALUES = 101
const COMPACT_DATE = /^(?:19|20)\d\d(?:0[1-9]|1[0-2])[0-3]\d$/

/** `isOneTable` means that the nodes are parts of one table, so the same ID may occur on several nodes. */
export function findIdentifiers(columns: readonly RowProfile[], isOneTable: boolean): Identifier[] {
  const subjects = new Set([
    ...findSubjects(columns).map(({ column }) => column),
    ...columns.filter(hasNameForm),
  ])
  const varying = columns.filter(({ values }) => values.size > 1)
  const compared = Array.from(
    spreadIndices(varying.length, MAX_COMPARED.columns),
    (at) => varying[at] as RowProfile,
  )
  return varying.filter(isDiscrete).flatMap((column) => {
    const { firstRows, values, units, repeats, repeatedShare, missingShare, isApart } = indexRows(column)
    if (missingShare > MAX_MISSING_SHARE || (values.length < MANY_SUBJECTS && !subjects.has(column)))
      return []
    const { isCode, isEvident } = describeForm(column, values)
    const attributes = compared.filter(
      (other) =>
        other !== column && staysEqual(other, repeats) && variesFreely(other, firstRows, repeats.length),
    ).length
    const isPerson = PERSON.test(toPlain(column.name))
    const identifier = { column, units, repeats, attributes, isCode, isPerson, isApart }
    if (subjects.has(column) || (isCode && repeats.length === 0)) return identifier
    if (repeatedShare < MIN_REPEATED[isCode ? 'code' : 'other']) return []
    return showsIdentity(identifier, isOneTable && isEvident) ? identifier : []
  })
}

/**
 * Whether a column with repeated values is an ID. Values that differ between nodes suggest so, unless the column has
 * a name like `year` or `age`: nodes may simply hold different years.
 */
function showsIdentity({ column, units, attributes, isApart }: Identifier, isEvident: boolean): boolean {
  const isMany = units >= MIN_SHARED_UNITS * column.cells.length
  if (isMany && (attributes > 0 || isNamedLikeSubject(column.name))) return true
  return !QUANTITY.test(toPlain(column.name)) && (isApart || (isMany && isEvident))
}

/** Groups the rows by the column's value. `firstRows` has each value's first row on each node, sorted by value. */
function indexRows({ cells, missing, isNumeric }: RowProfile) {
  const nodes = cells.map((first) => Map.groupBy(first.keys(), (row) => first[row] ?? ''))
  const texts = [...new Set(nodes.flatMap((own) => [...own.keys()])).difference(missing)]
  const values = isNumeric ? texts.sort((one, other) => Number(one) - Number(other)) : texts.sort()
  const ranks = new Map(values.map((text, rank) => [text, rank]))
  const groups = nodes.map((own) =>
    [...own]
      .filter(([text]) => ranks.has(text))
      .sort(([one], [other]) => (ranks.get(one) ?? 0) - (ranks.get(other) ?? 0))
      .map(([, rows]) => rows),
  )
  const all = groups.flatMap((own, node) =>
    own.flatMap(([first = 0, ...later]) => later.map((row): Repeat => [node, first, row])),
  )
  const units = sumBy(groups, ({ length }) => length)
  return {
    values,
    units,
    isApart: cells.length > 1 && values.length >= MIN_UNSHARED * units,
    firstRows: groups.map((own) => own.map(([first = 0]) => first)),
    repeats: Array.from(spreadIndices(all.length, MAX_COMPARED.rows), (at) => all[at] as Repeat),
    repeatedShare: sumBy(groups.flat(), ({ length }) => Number(length > 1)) / units,
    missingShare: 1 - (units + all.length) / sumBy(cells, ({ length }) => length),
  }
}

/** `isCode`: the values look like IDs. `isEvident`: two rows are also unlikely to share a value by chance. */
function describeForm(
  column: RowProfile,
  values: readonly string[],
): { isCode: boolean; isEvident: boolean } {
  const hasOneWidth = values.every(({ length }) => length === values[0]?.length)
  if (!column.isNumeric) {
    const isCode = hasOneWidth || values.every((text) => /\d/.test(text))
    return { isCode, isEvident: isCode }
  }
  const numbers = values.map(toNumber)
  const steps = Float64Array.from(listSteps([...new Set(numbers)])).sort()
  const getStep = (share: number): number => (steps[Math.floor(share * steps.length)] ?? 1) / (steps[0] ?? 1)
  const isLong =
    hasOneWidth &&
    String(numbers[0]).length >= MIN_CODE_DIGITS &&
    !values.every((text) => COMPACT_DATE.test(text))
  const isNumbering =
    steps.at(-1) === 1 &&
    [0, 1].includes(numbers[0] ?? NaN) &&
    values.length > MAX_SCALE_VALUES &&
    !isCounter(column)
  return {
    isCode: isLong || getStep(MIN_DENSE_SHARE) === 1,
    isEvident: isLong || isNumbering || getStep(0.5) >= MIN_SPARSE_RATIO,
  }
}

/** Whether the column has the same value in rows with the same ID, with few exceptions. Missing cells are skipped. */
export function staysEqual({ cells, missing }: RowProfile, repeats: readonly Repeat[]): boolean {
  let allowed = MAX_EXCEPTIONS * repeats.length
  return repeats.every(([node, firstRow, row]) => {
    const one = cells[node]?.[firstRow] ?? ''
    const other = cells[node]?.[row] ?? ''
    return one === other || missing.has(one) || missing.has(other) || --allowed >= 0
  })
}

/**
 * Whether a column that is constant per ID shows that the ID is real. Sex does: sorted by patient, it goes back and
 * forth (F, M, F). Age group does not: sorted by age, it never returns to a value, so age is not taken for an ID.
 */
function variesFreely(
  { cells, missing }: RowProfile,
  firstRows: readonly (readonly number[])[],
  repeats: number,
): boolean {
  const returns = sumBy(firstRows.entries(), ([node, rows]) => {
    const texts = rows.map((row) => cells[node]?.[row] ?? '').filter((text) => !missing.has(text))
    return texts.filter((text, at) => text !== texts[at - 1]).length - new Set(texts).size
  })
  return returns * Math.min(1, repeats / sumBy(firstRows, ({ length }) => length)) >= MIN_AGREEMENTS
}
