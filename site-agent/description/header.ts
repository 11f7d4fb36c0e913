// Detects a first line that is a data row, not a header. A description would leak that row as the column names.
import { listColumns, readLines, type ReadOptions } from '#data-readers/cells/read-cells.ts'
import type { Cells, ColumnTable } from '#data-readers/cells/table.ts'
import { MismatchError } from '#data-readers/table/errors.ts'
import { parseNumber } from '#data-readers/table/parse-cell.ts'
import { isNoId } from '#data-readers/table/row-keys.ts'
import { sum } from '#util/sum.ts'
import type { ColumnDescription } from './format.ts'
import { TIME } from './summarize.ts'

/** Matches a number, with or without a unit, or a marker of a missing value. */
const LIKE_CELL = /^[-+<>≤≥]?\s?\d[\d.,/]*\s?[^\d\s_]{0,4}$|^(?:n\/?a|nan|null|[-?.]+)$/i
/**
 * A first cell such as "sex" above many "f" and "m" suggests a header, but could also be one person's rare value. So at
 * least this many columns must show that pattern.
 */
const MIN_REPEATING = 3
const NO_HEADER =
  "its first line looks like a row or a title, which must not be passed on. In the policy, list the names in the header as the data set's columns, or name the columns of a file without a header in csv.header"

/** Returns whether the names come from a line of the file. The first name may be empty, as for a pandas index. */
export async function checkHeader(path: string, options: ReadOptions): Promise<boolean> {
  const { columns, line } = await listColumns(path, options).catch((error: unknown) => {
    throw (error as Error).cause instanceof MismatchError ? new Error(NO_HEADER) : error
  })
  const hasHeader = line !== undefined && !options.csv?.header
  const unnamed = columns.flatMap(({ name }, at) => (name === '' && at > 0 ? at : []))
  if (!hasHeader || options.label !== undefined || unnamed.length === 0) return hasHeader
  // Allow an unnamed column if it is empty, because a delimiter at the end of each line creates one.
  const below = await readLines(path, options, { first: line + 1, columns: columns.length })
  if (below.some((cells) => unnamed.some((at) => cells[at]))) throw new Error(NO_HEADER)
  return true
}

/**
 * Throws if the header looks like a data row, such as a column named "42" or "2026-01-01". In a table without numbers,
 * it also throws if a column's name is one of its values, such as "flu" above "cold" and "flu".
 */
export function checkNames(
  { columns: all, hasUnitLine }: ColumnTable,
  columns: readonly ColumnDescription[],
): void {
  const hasNumbers = columns.some(({ type }) => type === 'Number')
  const isRow = [...all].some(([name, { counts }]) => isLikeCell(name) || (!hasNumbers && counts.has(name)))
  if (hasUnitLine ?? isRow) throw new Error(NO_HEADER)
}

/** Whether the first line is certainly a header, and cannot be the row of a person with unusual values. */
export function areSurelyNames(
  { columns: all, repeatsHeader }: ColumnTable,
  columns: readonly ColumnDescription[],
): boolean {
  const named = [...all].filter(([name]) => name !== '')
  if (named.some(([name, cells]) => cells.counts.has(name) || isNumberedLike(name, cells))) return false
  const typed = columns.filter(({ type }) => ['Number', 'Time', 'Identifier'].includes(type))
  const words = typed.filter(({ name }) => !isNoId(name)).length
  // If the first line recurs in the file, it may be one person's repeated row, so require more evidence.
  if (repeatsHeader) return words > 1
  if (words > 0) return true
  const repeating = named.filter(([, { counts }]) => 2 * counts.size <= sum(counts.values()))
  return repeating.length >= MIN_REPEATING
}

const isLikeCell = (name: string): boolean =>
  LIKE_CELL.test(name) || parseNumber(name) !== undefined || TIME.test(name)

/** Whether the name has the same pattern as most of its column's values, such as P0 above P1 and P2. */
function isNumberedLike(name: string, { counts }: Cells): boolean {
  const toPattern = (text: string): string => text.replaceAll(/\d+/g, '0')
  const pattern = toPattern(name)
  const alike = pattern.includes('0') ? [...counts.keys()].filter((text) => toPattern(text) === pattern) : []
  return 2 * alike.length > counts.size
}
