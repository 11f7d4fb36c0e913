// A column that is stored apart from features and labels, such as a time or group, with one float64 per row.
import type { Trouble } from '../table/wording.ts'

const FIRST_ROWS = 2 ** 12

export class KeyColumn {
  readonly name: string
  readonly #numberOf: (text: string) => number | undefined
  readonly troubleWith: (text: string) => Trouble
  #values = new Float64Array(FIRST_ROWS)
  /** Caches the last result, because consecutive cells are often equal. */
  #last: { readonly text?: string; readonly number?: number | undefined } = {}

  constructor(
    name: string,
    numberOf: (text: string) => number | undefined,
    troubleWith: (text: string) => Trouble,
  ) {
    this.name = name
    this.#numberOf = numberOf
    this.troubleWith = troubleWith
  }

  /** Returns undefined if the cell is invalid. */
  read(cell: string): number | undefined {
    const text = cell.trim()
    if (text !== this.#last.text) this.#last = { text, number: this.#numberOf(text) }
    return this.#last.number
  }

  /** Parses and stores a row's cell, and returns whether it is valid. A row may be written more than once. */
  put(row: number, cell: string): boolean {
    const value = this.read(cell)
    if (value === undefined) return false
    if (row >= this.#values.length) this.#resize(row * 2)
    this.#values[row] = value
    return true
  }

  /** Returns the values of the first `rows` rows. */
  values(rows: number): Float64Array {
    if (rows > this.#values.length) this.#resize(rows)
    return this.#values.subarray(0, rows)
  }

  #resize(rows: number): void {
    this.#values = new Float64Array(this.#values.buffer.transfer(rows * Float64Array.BYTES_PER_ELEMENT))
  }
}
