// A time or group column. It is stored apart from features and labels, with one float64 per row.
import type { Diagnosis } from './diagnosis.ts'

const INITIAL_CAPACITY = 2 ** 12

export class KeyColumn {
  readonly name: string
  /** The text that stands for a list, an object or bytes. Without it, such a cell is invalid. */
  readonly nonScalar: string | undefined
  readonly #parse: (text: string) => number | undefined
  readonly diagnose: (text: string) => Diagnosis
  #values = new Float64Array(INITIAL_CAPACITY)
  /** Caches the last result, because consecutive cells are often equal. */
  #last: { readonly text?: string; readonly number?: number | undefined } = {}

  constructor(
    name: string,
    parse: (text: string) => number | undefined,
    diagnose: (text: string) => Diagnosis,
  ) {
    this.name = name
    this.#parse = parse
    this.diagnose = diagnose
  }

  /** Returns undefined if the cell is invalid. */
  read(cell: string): number | undefined {
    const text = cell.trim()
    if (text !== this.#last.text) this.#last = { text, number: this.#parse(text) }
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

  values(rows: number): Float64Array {
    if (rows > this.#values.length) this.#resize(rows)
    return this.#values.subarray(0, rows)
  }

  #resize(rows: number): void {
    this.#values = new Float64Array(this.#values.buffer.transfer(rows * Float64Array.BYTES_PER_ELEMENT))
  }
}
