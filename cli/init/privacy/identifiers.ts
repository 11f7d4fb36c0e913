// Finds every column whose values may identify something with several rows, such as a patient, a stay or a ward.
// The order of the rows does not matter, and each column is compared with a bounded number of others.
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
  /** A sample of the rows that repeat a value. */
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
/** An attribute may differ in this share of the rows that repeat an ID, to allow for typing errors. */
const MAX_EXCEPTIONS = 0.01
/**
 * The share of a column's values that must repeat for it to be an ID. `code` applies if the values look like IDs
 * (`isCode`). `other` is higher, because measurements repeat by chance.
 */
const MIN_REPEATED = { code: 0.01, other: 0.15 }
/** If the nodes share a column's values, it needs this many distinct values per node to be an ID and not a category. */
const MIN_SHARED_UNITS = 30
/** A column that is constant per ID is an attribute only if chance would have made it differ in this many rows. */
const MIN_AGREEMENTS = 10
/** Numbers with this many digits look like IDs. Weights in grams and postal codes have fewer. */
const MIN_CODE_DIGITS = 6
/** Sorted values count as consecutive IDs if this share of the steps between them equals the smallest step. */
const MIN_DENSE_SHARE = 0.9
/** Values are sparse if their median step is this many times the smallest. Sparse values rarely repeat by chance. */
const MIN_SPARSE_RATIO = 10
/** Consecutive integers from 0 or 1 look like IDs only if there are more than this many. Fewer may be percentages. */
const MAX_SCALE_VALUES = 101
const COMPACT_DATE = /^(?:19|20)\d\d(?:0[1-9]|1[0-2])[0-3]\d$/

/** With `isOneTable`, the nodes are parts of one table, so a value on several nodes may still be an ID. */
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
 * Whether a column with repeated values is an ID. One sign is that the nodes share almost no values (`isApart`). That
 * sign does not count for a column named like a quantity, such as `year` or `age`.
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

/** `isCode` is true if the values look like IDs. `isEvident` is true if they are also unlikely to repeat by chance. */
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
 * Whether the column's values go back and forth when the rows are sorted by the supposed ID, as a real attribute's do.
 * If they do not, the supposed ID may be a quantity such as the age, and the column may be the age group.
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
