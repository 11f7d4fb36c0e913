// Detects totals lines by their first word. A word such as "average" can also be data. A valid row is therefore dropped
// only if it is among the last lines, equals the sum of the rows above, or has an unambiguous keyword.
import { type Note, noteAtLine } from '#data-readers/table/notes.ts'
import { isBlank } from '../../table/parse-cell.ts'
import type { SplitLine } from './non-data-lines.ts'

const TOTAL =
  /^(?:(?:grand |sub-?)?totals?|sum(?:me|ma)?|(?:ins)?gesamt(?:summe)?|average|avg|mean|mittelwert|durchschnitt) ?:?$/
const CERTAIN = /^(?:grand|sub|gesamtsumme)|:$/
/** Maximum number of trailing totals lines. */
const MAX_LINES = 5
/** Relative tolerance, because totals are rounded. */
const TOLERANCE = 0.001

export interface Sink {
  rows(): number
  add(line: SplitLine): void
  getValues(line: SplitLine): readonly number[]
  /** Sums each feature from this row on. */
  sumsFrom(row: number): Float64Array
}

export class Totals {
  readonly #sink: Sink
  readonly #isIndependent: boolean
  /** Maps each keyword seen so far to true if it marks totals, or to false if it is a data value. */
  readonly #meanings = new Map<string, boolean>()
  /** Buffered lines, by keyword. They count as totals if no data row follows. */
  readonly #buffered = new Map<string, SplitLine>()
  /** Index of the first row after the last keyword line. */
  #firstRow = 0
  readonly #notes: Note[] = []
  /** The first line that was skipped only because its keyword had marked a sum on an earlier line. */
  #firstUncertain: number | undefined
  count = 0

  /** @param isIndependent whether to ignore the other lines, so that only an unambiguous keyword drops a valid row */
  constructor(sink: Sink, isIndependent = false) {
    this.#isIndependent = isIndependent
    this.#sink = sink
  }

  get isBuffering(): boolean {
    return this.#buffered.size > 0
  }

  /**
   * Returns true if it consumed the line. Otherwise, call `release` before adding the line as a row. @param isValue
   * whether the model reads this column; a class may be named like a totals keyword
   */
  consume(line: SplitLine, isRow: boolean, isValue: (column: number) => boolean): boolean {
    const first = line.cells.findIndex((cell) => !isBlank(cell))
    const word = (line.cells[first] ?? '').trim().toLowerCase()
    if (!TOTAL.test(word) || isValue(first)) return false
    if (this.#isIndependent) return this.#consumeAlone(word, line, isRow)
    if (isRow && (this.#buffered.has(word) || this.#buffered.size === MAX_LINES)) this.release()
    if (this.#meanings.get(word) === false) return false
    if (!isRow || this.#isCertain(word, line)) this.count += 1
    else this.#buffered.set(word, line)
    this.#firstRow = this.#sink.rows()
    return true
  }

  /** Adds the buffered lines as data rows, because another row follows them. */
  release(): void {
    for (const [word, line] of this.#buffered) {
      this.#markAsData(word, line)
      this.#sink.add(line)
    }
    this.#buffered.clear()
  }

  /** Returns the notes. */
  end(): readonly Note[] {
    if (this.#buffered.size > this.#sink.rows()) this.release()
    this.count += this.#buffered.size
    const lines = [...this.#buffered.values()].map(({ line }) => line)
    if (this.#firstUncertain !== undefined) lines.unshift(this.#firstUncertain)
    return [
      ...this.#notes,
      ...lines.map((line) => noteAtLine(line, 'is skipped as totals, because of its first word')),
    ]
  }

  #consumeAlone(word: string, line: SplitLine, isRow: boolean): boolean {
    const isTotal = !isRow || CERTAIN.test(word)
    if (isTotal) this.count += 1
    else if (!this.#meanings.has(word)) this.#markAsData(word, line)
    return isTotal
  }

  #markAsData(word: string, { line }: SplitLine): void {
    this.#meanings.set(word, false)
    this.#notes.push(
      noteAtLine(line, 'begins like a line of totals, but is read as a row, as are others like it'),
    )
  }

  #isCertain(word: string, line: SplitLine): boolean {
    if (CERTAIN.test(word)) return true
    if (this.#addsUp(line, this.#meanings.has(word) ? 1 : 2)) this.#meanings.set(word, true)
    else if (this.#meanings.has(word)) this.#firstUncertain ??= line.line
    return this.#meanings.has(word)
  }

  #addsUp(line: SplitLine, minRows: number): boolean {
    if (this.#sink.rows() - this.#firstRow < minRows) return false
    const sums = this.#sink.sumsFrom(this.#firstRow)
    const isSum = (value: number, place: number): boolean =>
      Math.abs(value - (sums[place] ?? NaN)) < Math.abs(value) * TOLERANCE
    const values = this.#sink.getValues(line)
    return values.filter(isSum).length * 2 >= Math.max(1, values.filter(Boolean).length)
  }
}
