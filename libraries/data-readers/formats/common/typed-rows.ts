// Builds a table from typed cells that arrive row by row.
import type { ColumnRole, KeyRole } from '../../table/columns.ts'
import { isFilter } from '../../table/row-filter.ts'
import { Matrix } from '../../table/matrix.ts'
import type { Unit } from '../../table/problems.ts'
import type { Rows } from '../../table/table.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { TypedLayout, tooManyRows } from './typed-layout.ts'
import { TypedCells } from './typed-cells.ts'

export class TypedRows {
  readonly cells: TypedCells
  readonly #layout: TypedLayout
  readonly #matrix: Matrix
  /** The features, or the tag and value columns in long form. */
  readonly #inputs: readonly ColumnRole[]
  /** Indices of the input and label columns. */
  readonly valueColumns: readonly number[]
  /** Contains the current row's number if that row is skipped. */
  readonly #skipped = new Set<number>()

  constructor(
    columns: readonly string[],
    settings: TableSettings,
    { unit, ...limits }: Limits & { readonly unit: Unit },
  ) {
    this.cells = new TypedCells(settings, unit, this.#skipped, () => this.#matrix.rows)
    this.#layout = new TypedLayout(columns, settings, limits)
    const { features, labels, keys } = this.#layout.roles
    this.#inputs = [...features, ...keys.filter(({ key }) => settings.extraKeys?.includes(key))]
    this.valueColumns = [...new Set([...labels, ...this.#inputs].map(({ column }) => column))]
    const { maximumRows } = this.#layout
    this.#matrix = new Matrix({ features: features.length, labels: labels.length, maximumRows })
  }

  get columns(): ReadonlySet<number> {
    return this.#layout.columns
  }

  /** The columns that have rules, unless an empty cell is one of their categories. */
  get preparedColumns(): Set<number> {
    const { features, labels } = this.#layout.roles
    return new Set(
      [...features, ...labels].flatMap(({ rules, classes, column }) =>
        rules && !classes?.has('') ? column : [],
      ),
    )
  }

  get inputColumns(): number[] {
    return this.#inputs.map(({ column }) => column)
  }

  /** Whether the row has any input or label. A row whose only value is an unknown label is a status message. */
  hasValues(getCell: (column: number) => unknown): boolean {
    const isPresent = ({ column }: ColumnRole): boolean => getCell(column) !== undefined
    const isLabel = (role: ColumnRole): boolean =>
      isPresent(role) && !(this.#inputs.length > 0 && this.cells.isUnknownText(getCell(role.column), role))
    return this.#inputs.some(isPresent) || this.#layout.roles.labels.some(isLabel)
  }

  /** Rejects a file with too many rows before reading them. Returns the row count. */
  checkRowCount(countUpTo: (limit: number) => number): number {
    const { maximumRows } = this.#layout
    const count = countUpTo(maximumRows + 1)
    if (count > maximumRows) throw tooManyRows(this.#layout)
    return count
  }

  /** Returns false for a skipped row. `place` is the line or row number; `fractionRead` is the read progress. */
  add(getCell: (column: number) => unknown, place: number, fractionRead?: number): boolean {
    const target = this.#matrix.getWriteBlock(fractionRead)
    if (!target) throw tooManyRows(this.#layout)
    const { values, firstLabel, row } = target
    const { features, labels, keys } = this.#layout.roles
    const write = (roles: readonly ColumnRole[], start: number): void => {
      let at = start
      for (const role of roles) values[at++] = this.cells.toNumber(getCell(role.column), role, place)
    }
    const store = (role: KeyRole): void =>
      this.cells.storeKey(getCell(role.column), role, { row: this.#matrix.rows, place })
    for (const role of keys) if (isFilter(role)) store(role)
    write(labels, firstLabel + row * labels.length)
    for (const role of keys) if (!isFilter(role)) store(role)
    if (this.#skipped.size === 0) write(features, row * features.length)
    this.cells.reportInvalidCells()
    if (this.#skipped.delete(place)) return false
    target.row += 1
    return true
  }

  async end(): Promise<Rows> {
    const checked = this.cells.check(this.#matrix.rows)
    const parts = await this.#matrix.finish()
    this.cells.checkLabels(parts.labels)
    return this.#layout.toRows(this.#matrix.rows, parts, checked)
  }
}
