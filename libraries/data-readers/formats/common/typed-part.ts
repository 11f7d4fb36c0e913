// The feature or label matrix of a table that is filled in blocks. Plain numbers are copied in bulk, not cell by cell.
import { type ColumnRole, isLookedUp } from '../../table/columns.ts'
import type { TypedCells } from './typed-cells.ts'

/** A rectangle of a file's cells. */
export interface Block {
  readonly firstRow: number
  readonly rows: number
  readonly firstColumn: number
  readonly columns: number
  /** Row and column are relative to the block. */
  readonly cellAt: (row: number, column: number) => unknown
  /** The same cells as a typed array, if all are numeric. */
  readonly numbers?: Numbers | undefined
}

export interface NumberArray extends ArrayLike<number> {
  subarray(start: number, end: number): NumberArray
}

interface Numbers {
  readonly values: NumberArray
  /** Strides in `values` to the next row and the next column. */
  readonly rowStep: number
  readonly columnStep: number
  readonly fitsFloat32: boolean
}

/** Adjacent file columns that map to adjacent positions in an output row. */
interface Run {
  readonly column: number
  readonly place: number
  length: number
}

const NONE = -1
/** For shorter runs, a loop is faster than a bulk copy. */
const BULK_LENGTH = 256
const NOT_FINITE = [NaN, Infinity, -Infinity]

export class TypedPart {
  /** A row-major matrix with one column per role. */
  readonly values: Float32Array
  readonly #roles: readonly ColumnRole[]
  readonly #cells: TypedCells
  /** Each categorical column is a separate run. */
  readonly #runs: Run[] = []
  /** Maps each file column to the index of its run. */
  readonly #runByColumn: Int32Array
  /** Extra runs for columns that the model uses more than once. */
  readonly #repeats: Run[] = []

  /** @param size dimensions of the file */
  constructor(roles: readonly ColumnRole[], size: { rows: number; columns: number }, cells: TypedCells) {
    this.values = new Float32Array(size.rows * roles.length)
    this.#roles = roles
    this.#cells = cells
    this.#runByColumn = new Int32Array(size.columns).fill(NONE)
    for (let place = 0; place < roles.length;) {
      const run = { column: (roles[place] as ColumnRole).column, place, length: 1 }
      if (this.uses(run.column)) this.#repeats.push(run)
      else {
        run.length = this.#measureRun(place)
        this.#runByColumn.fill(this.#runs.push(run) - 1, run.column, run.column + run.length)
      }
      place += run.length
    }
  }

  uses(column: number): boolean {
    return this.#runByColumn[column] !== NONE
  }

  fill(block: Block): void {
    const end = block.firstColumn + block.columns
    for (const run of [...this.#findRuns(block), ...this.#repeats]) {
      const column = Math.max(run.column, block.firstColumn)
      const length = Math.min(run.column + run.length, end) - column
      if (length > 0) this.#fillRun(block, { column, place: run.place + column - run.column, length })
    }
  }

  /** Returns a superset of the runs that overlap the block, with at most one run per block column. */
  #findRuns({ firstColumn, columns }: Block): readonly Run[] {
    if (this.#runs.length <= columns) return this.#runs
    const indices = new Set(this.#runByColumn.subarray(firstColumn, firstColumn + columns))
    return [...indices].flatMap((index) => this.#runs[index] ?? [])
  }

  #measureRun(place: number): number {
    const roles = this.#roles
    const runByColumn = this.#runByColumn
    const first = roles[place] as ColumnRole
    let length = 1
    for (; !isLookedUp(first) && place + length < roles.length; length++) {
      const next = roles[place + length] as ColumnRole
      if (next.column !== first.column + length || isLookedUp(next) || runByColumn[next.column] !== NONE)
        break
    }
    return length
  }

  #fillRun(block: Block, run: Run): void {
    if (block.numbers && !isLookedUp(this.#roles[run.place] as ColumnRole))
      this.#copyNumbers(block, block.numbers, run)
    else this.#readCells(block, run)
  }

  #copyNumbers({ firstRow, rows, firstColumn }: Block, numbers: Numbers, run: Run): void {
    const { values: source, rowStep, columnStep, fitsFloat32 } = numbers
    const { values } = this
    const { column, place, length } = run
    const limit = this.#cells.getFastPathLimit(fitsFloat32)
    const isBulk = limit === Infinity && columnStep === 1 && length >= BULK_LENGTH
    for (let row = 0; row < rows; row++) {
      const from = row * rowStep + (column - firstColumn) * columnStep
      const to = (firstRow + row) * this.#roles.length + place
      if (isBulk && copyFinite(source.subarray(from, from + length), values.subarray(to, to + length)))
        continue
      for (let at = 0; at < length; at++) {
        const value = source[from + at * columnStep] as number
        // NaN also fails this comparison.
        if (Math.abs(value) < limit) values[to + at] = value
        else
          values[to + at] = this.#cells.toNumber(
            value,
            this.#roles[place + at] as ColumnRole,
            firstRow + row + 1,
          )
      }
    }
  }

  #readCells({ firstRow, rows, firstColumn, cellAt }: Block, { column, place, length }: Run): void {
    for (let row = 0; row < rows; row++) {
      const to = (firstRow + row) * this.#roles.length + place
      for (let at = 0; at < length; at++) {
        const cell = cellAt(row, column - firstColumn + at)
        const role = this.#roles[place + at] as ColumnRole
        this.values[to + at] = this.#cells.toNumber(cell, role, firstRow + row + 1)
      }
    }
  }
}

/** Copies the values and returns whether all are finite. */
function copyFinite(source: NumberArray, target: Float32Array): boolean {
  target.set(source)
  return !NOT_FINITE.some((value) => target.includes(value))
}
