// A logger appends a new header if it restarts with different channels. Later rows do not fit the old header.
import { isBlank, isNumber } from '../../table/parse-cell.ts'
import type { ColumnRole } from '../../table/columns.ts'
import { COMMENT, type Header } from './header.ts'
import type { Layout } from './layout.ts'
import type { SplitLine } from './non-data-lines.ts'
import { matchColumns, renameColumns } from '../../table/match-columns.ts'
import type { TableSettings } from '../../table/settings.ts'

/** Compares the line with the header, using only the model's columns. Returns undefined for a non-header line. */
export function compareWithHeader(
  line: SplitLine,
  { used, neededCells }: Layout,
  header: Header,
  rename: TableSettings['rename'],
): 'same' | 'reordered' | 'renamed' | undefined {
  const { cells, wrong } = line
  const { columns } = header
  if (wrong.length === 0 || cells.length < neededCells || cells.some(isNumber)) return undefined
  const getName = ({ column }: ColumnRole): string => stripComment(columns[column] ?? '', column)
  const { positions, missing } = matchColumns(
    used.map(getName),
    renameColumns(cells.map(stripComment), rename),
  )
  const findIndex = (role: ColumnRole): number => positions.get(getName(role)) ?? -1
  if (!wrong.some((role) => findIndex(role) >= 0 && !isBlank(getName(role)))) return undefined
  const moved = used.filter((role) => findIndex(role) !== role.column)
  if (moved.length === 0) return 'same'
  if (isTorn(line, header) || moved.every(({ column }) => column >= cells.length)) return undefined
  return missing.length === 0 ? 'reordered' : 'renamed'
}

/** numpy.savetxt writes the header as a comment. */
function stripComment(cell: string, column: number): string {
  return column === 0 ? cell.replace(COMMENT, '') : cell
}

/** After a power failure, a repeated header may be truncated at either end or follow a partial value. */
function isTorn({ cells, afterZeros }: SplitLine, header: Header): boolean {
  const text = cells.join().trim()
  const whole = header.cells.join().trim()
  if (whole.startsWith(text) || (afterZeros && whole.endsWith(text))) return true
  return text.endsWith(whole) && /^[\d+.-]/.test(text)
}
