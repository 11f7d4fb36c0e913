// Keeps a row of data from passing as the columns' names, which a description shows whole.
import { listColumns, readLines, type ReadOptions } from '#data-readers/cells/read-table.ts'
import type { Cells, ColumnTable } from '#data-readers/cells/table.ts'
import { MismatchError } from '#data-readers/table/errors.ts'
import { parseNumber } from '#data-readers/table/parse-cell.ts'
import { isNoId } from '#data-readers/table/row-keys.ts'
import { sumBy } from '#util/sum.ts'
import type { ColumnDescription } from './format.ts'
import { TIME } from './summarize.ts'

/** A number, with or without a unit, or a cell that stands for none. */
const LIKE_CELL = /^[-+<>≤≥]?\s?\d[\d.,/]*\s?[^\d\s_]{0,4}$|^(?:n\/?a|nan|null|[-?.]+)$/i
const NO_HEADER =
  "its first line looks like a row or a title, which must not be passed on. In the policy, list the names in the header as the data set's columns, or name the columns of a file without a header in csv.header"

/** Returns whether the names come from a line of the file. In a header, only the index of pandas has no name. */
export async function checkHeader(path: string, options: ReadOptions): Promise<boolean> {
  const { columns, line } = await listColumns(path, options).catch((error: unknown) => {
    throw (error as Error).cause instanceof MismatchError ? new Error(NO_HEADER) : error
  })
  const hasHeader = line !== undefined && !options.csv?.header
  const unnamed = columns.flatMap(({ name }, at) => (name === '' && at > 0 ? at : []))
  if (!hasHeader || options.label !== undefined || unnamed.length === 0) return hasHeader
  // A delimiter at the end of each line only adds an empty column.
  const below = await readLines(path, options, { first: line + 1, columns: columns.length })
  if (below.some((cells) => unnamed.some((at) => cells[at]))) throw new Error(NO_HEADER)
  return true
}

/** Throws unless the names differ from the cells below them in a way that a row would not. */
export function checkNames(table: ColumnTable, columns: readonly ColumnDescription[]): void {
  const summaries = new Map(columns.map((column) => [column.name, column]))
  const signs = [...table.columns].map(([name, cells]) => judgeName(name, cells, summaries.get(name)))
  const count = (sign: Sign): number => sumBy(signs, (each) => Number(each === sign))
  const isRow =
    count('cell') > 0 || count('commonValue') > count('aboveNumbers') || count('unknown') === signs.length
  if (table.hasUnitLine ?? isRow) throw new Error(NO_HEADER)
}

/** A name may well be one of its column's common values, as smoker is beside non-smoker. */
type Sign = 'cell' | 'commonValue' | 'aboveNumbers' | 'name' | 'unknown'

function judgeName(name: string, cells: Cells, summary: ColumnDescription | undefined): Sign {
  if (name === '') return 'unknown'
  if (isLikeCell(name)) return 'cell'
  const { type = 'Text', values = {} } = summary ?? {}
  if (Object.hasOwn(values, name)) return 'commonValue'
  if (cells.counts.has(name) || isNumberedLike(name, cells)) return 'cell'
  if (type === 'Number') return isNoId(name) ? 'cell' : 'aboveNumbers'
  // Where values seldom repeat, a row's own value would not occur again either.
  return type === 'Text' && 2 * cells.counts.size > sumBy(cells.counts.values(), Number) ? 'unknown' : 'name'
}

const isLikeCell = (name: string): boolean =>
  LIKE_CELL.test(name) || parseNumber(name) !== undefined || TIME.test(name)

/** Such as P0 above P1 and P2. */
function isNumberedLike(name: string, { counts }: Cells): boolean {
  const toPattern = (text: string): string => text.replaceAll(/\d+/g, '0')
  const pattern = toPattern(name)
  const alike = pattern.includes('0') ? [...counts.keys()].filter((text) => toPattern(text) === pattern) : []
  return 2 * alike.length > counts.size
}
