// The column roles, output matrix and scanner of a CSV file. The layout depends on the first row: a trailing column is
// ignored if it has no name and is empty in that row.
import type { KeyColumn } from '../../table/row-keys.ts'
import type { CellReader } from '../../table/cell-reader.ts'
import { isBlank } from '../../table/parse-cell.ts'
import { type ColumnRole, type Roles, checkUniqueNames, assignRoles, readCell } from '../../table/columns.ts'
import type { DecimalMark } from '../../table/decimal-marks.ts'
import type { Header } from './header.ts'
import { Matrix } from '../../table/matrix.ts'
import { DeclaredMissing } from '../../table/missing.ts'
import type { Destination, ScannerConfig } from './scanner-config.ts'
import { ANY_USE, RowScanner } from './scanner.ts'
import type { TableSettings } from '../../table/settings.ts'

export interface Layout extends Roles {
  readonly columns: readonly string[]
  /** All roles, in column order. */
  readonly used: readonly ColumnRole[]
  /** Minimum number of cells that covers every required column. */
  readonly neededCells: number
  /** Line number of the first line that follows the header and was split into cells. */
  readonly firstLine: number
  readonly matrix: Matrix
  /** The cells between `columns` and this width belong to unnamed columns, and may contain anything. */
  readonly width: number
  /** Absent if a column has several roles, or with independent rows. All rows then take the slow path. */
  readonly scanner: RowScanner | undefined
  /** The scanner's decimal mark. The other mark is accepted only in quoted cells. */
  readonly mark: DecimalMark
}

interface LayoutOptions {
  readonly firstRow: readonly string[]
  readonly firstLine: number
  readonly keyColumns: readonly KeyColumn[]
  readonly maximumRows: number
}

export function createLayout(
  header: Header,
  settings: TableSettings,
  { firstRow, firstLine, keyColumns, maximumRows }: LayoutOptions,
): Layout {
  const { positions, delimiter } = header
  const ignoresUnnamed = settings.protectedUnit !== undefined
  const columns = trimEmptyColumns(header, ignoresUnnamed ? [] : firstRow)
  const width = (ignoresUnnamed ? header.columns : columns).length
  const roles = assignRoles(columns, { places: positions, keyColumns }, settings)
  const matrix = new Matrix({ features: roles.features.length, labels: roles.labels.length, maximumRows })
  // The scanner accepts a few lines that the slow path skips, and earlier rows decide which path a line takes.
  const destinations = settings.protectedUnit
    ? undefined
    : planDestinations(columns.length, roles, settings, () => matrix.rows)
  const hasCommas = delimiter !== ',' && firstRow.some((cell) => cell.includes(','))
  const mark = settings.csv?.decimal ?? (hasCommas ? ',' : '.')
  const scanner = destinations && createScanner(destinations, settings, { delimiter, mark })
  const used = [...roles.features, ...roles.labels, ...roles.keys].sort(
    (one, other) => one.column - other.column,
  )
  checkUniqueNames(columns, used)
  const neededCells = (used.findLast(({ isOptional }) => !isOptional)?.column ?? 0) + 1
  return { ...roles, columns, width, used, neededCells, firstLine, matrix, scanner, mark }
}

/** Removes the cells after the last column, unless they show that the line is too long. */
export function trimCells(cells: string[], { columns, width }: Layout): void {
  while (cells.length > columns.length && (cells.length <= width || isBlank(cells.at(-1)))) cells.pop()
}

/** Returns the cells that the model uses as one string, or undefined if the line is not a row. */
export function readUsedCells(
  cells: string[] | undefined,
  layout: Layout,
  reader: CellReader,
): string | undefined {
  if (!cells) return undefined
  trimCells(cells, layout)
  if (cells.length < layout.neededCells || cells.length > layout.columns.length) return undefined
  const isRow = layout.used.every((role) => reader.read(cells[role.column] ?? '', role))
  return isRow ? JSON.stringify(layout.used.map(({ column }) => cells[column])) : undefined
}

function trimEmptyColumns({ columns, positions }: Header, firstRow: readonly string[]): readonly string[] {
  const isNamed = new Set(positions.values())
  const isEmpty = (column: number) =>
    column >= 0 && isBlank(columns[column]) && isBlank(firstRow[column]) && !isNamed.has(column)
  let count = columns.length
  while (isEmpty(count - 1)) count -= 1
  return columns.slice(0, count)
}

function createScanner(
  columns: readonly Destination[],
  settings: TableSettings,
  { delimiter, mark }: { readonly delimiter: string; readonly mark: DecimalMark },
): RowScanner {
  const { csv } = settings
  const code = (text: string): number => text.charCodeAt(0)
  const scanner = new RowScanner({
    columns,
    delimiter: code(delimiter),
    // In a comma-separated file, decimal commas must be quoted.
    decimal: delimiter === mark ? -1 : code(mark),
    quotedDecimals: (csv?.decimal ? [csv.decimal] : ['.', ',']).map(code),
    comment: csv?.comment?.charCodeAt(0),
    lacksLabel: createMissingLabelTest(settings),
  })
  if (csv?.decimal) scanner.knownUses = ANY_USE
  return scanner
}

/** Returns undefined unless the settings declare a number as the marker of a missing label. */
function createMissingLabelTest({
  missing,
  labelColumns,
  labelClasses,
}: TableSettings): ScannerConfig['lacksLabel'] {
  const { numbers } = new DeclaredMissing(missing)
  if (numbers.length === 0 || labelClasses) return undefined
  return (values, first) => labelColumns.some((_, place) => numbers.includes(values[first + place] ?? NaN))
}

/** Returns undefined if a column has more than one role, unless the others only collect its text. */
function planDestinations(
  columns: number,
  { features, labels, keys }: Roles,
  settings: TableSettings,
  nextRow: () => number,
): Destination[] | undefined {
  const ownKeys = keys.filter(({ key }) => !settings.keepsBadRows || !settings.extraKeys?.includes(key))
  const taken = [...features, ...labels, ...ownKeys].map(({ column }) => column)
  if (new Set(taken).size < taken.length) return undefined
  const destinations = Array.from({ length: columns }, (): Destination => ({ part: 'nowhere', place: 0 }))
  for (const [part, roles] of [
    ['features', features],
    ['labels', labels],
  ] as const)
    for (const [place, role] of roles.entries()) {
      const { column, isOptional, rules } = role
      const classes = listKnownCells(role, settings)
      destinations[column] = { part, place, classes, isOptional, hasRules: rules !== undefined }
    }
  for (const { column, key } of keys) {
    const { consume: before, ...destination } = destinations[column] ?? { part: 'nowhere', place: 0 }
    const consume = (text: string): boolean => before?.(text) !== false && key.put(nextRow(), text)
    destinations[column] = { ...destination, consume }
  }
  return destinations
}

/** The scanner looks these cells up. In a column with replacements, all others take the slow path. */
function listKnownCells(role: ColumnRole, { missing }: TableSettings): Destination['classes'] {
  if (!role.rules?.values) return role.classes
  const form = { decimal: undefined, missing: new DeclaredMissing(missing) }
  const texts = [...(role.classes?.keys() ?? []), ...role.rules.values.map(({ text }) => text.trim())]
  const values = texts.map((text) => [text, readCell(text, role, form)?.value ?? NaN] as const)
  return new Map(values.filter(([, value]) => Number.isFinite(value)))
}
