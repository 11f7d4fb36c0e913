// Builds a table from typed cells that arrive by column or in blocks. The row count must be known in advance.
import type { KeyRole, ColumnRole } from '../../table/columns.ts'
import { checkMemory } from '../../table/memory.ts'
import { isFilter } from '../../table/row-filter.ts'
import type { Rows } from '../../table/table.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { TypedCells } from './typed-cells.ts'
import { TypedLayout, tooManyRows } from './typed-layout.ts'
import { type Block, TypedPart } from './typed-part.ts'

export class TypedColumns {
  readonly #cells: TypedCells
  readonly #layout: TypedLayout
  readonly #labels: TypedPart
  readonly #features: TypedPart
  readonly #keys: ReadonlyMap<number, readonly KeyRole[]>
  /** 1 for each skipped row. */
  readonly #skipped: Uint8Array

  constructor(
    columns: readonly string[],
    rows: number,
    { settings, limits }: { settings: TableSettings; limits: Limits },
  ) {
    this.#layout = new TypedLayout(columns, settings, limits)
    if (rows > this.#layout.maximumRows) throw tooManyRows(this.#layout)
    const skipped = new Uint8Array(rows)
    this.#skipped = skipped
    this.#cells = new TypedCells(settings, 'row', {
      has: (place) => skipped[place - 1] === 1,
      add: (place) => (skipped[place - 1] = 1),
    })
    const { features, labels, keys } = this.#layout.roles
    const values = rows * (features.length + labels.length)
    checkMemory(values, values)
    const toPart = (roles: readonly ColumnRole[]) =>
      new TypedPart(roles, { rows, columns: columns.length }, this.#cells)
    this.#labels = toPart(labels)
    this.#features = toPart(features)
    this.#keys = Map.groupBy(keys, ({ column }) => column)
  }

  /** The file columns to read, in the recommended fill order. */
  get columns(): ReadonlySet<number> {
    return this.#layout.columns
  }

  /** Whether the column is the first of an array that a manifest names as a whole. */
  startsArray(column: number): boolean {
    return this.#layout.arrayStarts.has(column)
  }

  uses(column: number): boolean {
    return this.#features.uses(column) || this.#labels.uses(column) || this.#keys.has(column)
  }

  /** Fill columns in this order: filters, then labels and keys, then features. A skipped row may have any later cells. */
  getFillRank(column: number): number {
    const keys = this.#keys.get(column)
    if (keys?.some(isFilter)) return 0
    return keys || this.#labels.uses(column) ? 1 : 2
  }

  /** @param first zero-based row index of the first cell */
  fill(column: number, first: number, cells: ArrayLike<unknown>): void {
    const cellAt = (row: number): unknown => cells[row]
    this.fillBlock({ firstRow: first, rows: cells.length, firstColumn: column, columns: 1, cellAt })
  }

  fillBlock(block: Block): void {
    this.#fillKeys(block, true)
    this.#labels.fill(block)
    this.#fillKeys(block, false)
    this.#features.fill(block)
  }

  #fillKeys({ firstRow, rows, firstColumn, columns, cellAt }: Block, filters: boolean): void {
    for (const [column, roles] of this.#keys) {
      if (column < firstColumn || column >= firstColumn + columns) continue
      for (const role of roles.filter((each) => isFilter(each) === filters))
        for (let row = firstRow; row < firstRow + rows; row++)
          this.#cells.storeKey(cellAt(row - firstRow, column - firstColumn), role, { row, place: row + 1 })
    }
  }

  end(): Rows {
    const skipped = this.#skipped
    const rows = skipped.length - skipped.reduce((sum, one) => sum + one, 0)
    const checked = this.#cells.check(rows)
    const { features, labels, keys } = this.#layout.roles
    for (const { key } of keys) compact(key.values(skipped.length), 1, skipped)
    const parts = {
      features: compact(this.#features.values, features.length, skipped),
      labels: compact(this.#labels.values, labels.length, skipped),
    }
    return this.#layout.toRows(rows, parts, checked)
  }
}

/** Removes the skipped rows in place. */
function compact<Values extends Float32Array | Float64Array>(
  values: Values,
  width: number,
  skipped: Uint8Array,
): Values {
  let kept = 0
  for (let start = 0; start < skipped.length;) {
    const next = skipped.indexOf(1, start)
    const end = next < 0 ? skipped.length : next
    if (kept < start) values.copyWithin(kept * width, start * width, end * width)
    kept += end - start
    start = end + 1
  }
  return values.subarray(0, kept * width) as Values
}
