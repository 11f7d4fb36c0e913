// Makes the table of a model from typed cells that come column after column, from a file that says how many rows it has.
import type { Role } from '../table/columns.ts'
import type { Parts } from '../table/matrix.ts'
import type { Rows } from '../table/rows.ts'
import type { TableSettings } from '../table/settings.ts'
import type { Limits } from '../table/together.ts'
import { TypedLayout, tooManyRows } from './typed-layout.ts'
import { TypedCells } from './typed-cells.ts'

/** Where the numbers of a column go: every `stride` places from `start` on. */
interface Destination {
  readonly role: Role
  readonly values: Float32Array
  readonly start: number
  readonly stride: number
}

export class TypedColumns {
  readonly #cells: TypedCells
  readonly #layout: TypedLayout
  readonly #rows: number
  readonly #parts: Parts
  readonly #destinations: ReadonlyMap<number, readonly Destination[]>

  constructor(
    columns: readonly string[],
    rows: number,
    { settings, limits }: { settings: TableSettings; limits: Limits },
  ) {
    this.#cells = new TypedCells(settings, 'row')
    this.#layout = new TypedLayout(columns, settings, limits)
    this.#rows = rows
    if (rows > this.#layout.maximumRows) throw tooManyRows(this.#layout)
    const { features, labels } = this.#layout.roles
    this.#parts = {
      features: new Float32Array(rows * features.length),
      labels: new Float32Array(rows * labels.length),
    }
    const to = (roles: readonly Role[], values: Float32Array) =>
      roles.map((role, start) => ({ role, values, start, stride: roles.length }))
    const all = [...to(features, this.#parts.features), ...to(labels, this.#parts.labels)]
    this.#destinations = Map.groupBy(all, ({ role }) => role.column)
  }

  /** What is read of the file. */
  get columns(): ReadonlySet<number> {
    return this.#layout.columns
  }

  /** @param first row of the cells, from 0 */
  fill(column: number, first: number, cells: ArrayLike<unknown>): void {
    for (const { role, values, start, stride } of this.#destinations.get(column) ?? []) {
      let at = start + first * stride
      for (let index = 0; index < cells.length; index++) {
        values[at] = this.#cells.numberOf(cells[index], role, first + index + 1)
        at += stride
      }
    }
    for (const role of this.#layout.roles.keys.filter((key) => key.column === column)) {
      for (let index = 0; index < cells.length; index++)
        this.#cells.keep(cells[index], role, { row: first + index, place: first + index + 1 })
    }
  }

  end(): Rows {
    const checked = this.#cells.check()
    return { ...this.#layout.rowsOf(this.#rows, this.#parts), ...checked }
  }
}
