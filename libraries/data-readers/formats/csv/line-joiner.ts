// Joins the lines of a quoted multi-line cell. If a line has a stray quote, only that line is lost, because the
// following lines are parsed again.
import { type Delimiter, splitCells } from '../../table/parse-cell.ts'

export interface Line {
  readonly text: string
  /** Line number. Joined lines have the number of their first line. */
  readonly line: number
  /** Whether the line is unterminated and so may be partially written. */
  readonly isUnterminated?: boolean
  /** Set if NUL bytes precede the line: `cutting` if the NUL bytes truncated the previous line, else `alone`. */
  readonly afterZeros?: 'alone' | 'cutting'
}

/** Available once the header is found. */
interface RowFormat {
  readonly delimiter: Delimiter
  fits(cells: readonly string[]): boolean
  /** Whether the lines must stay apart, although they fit when joined. */
  wouldHideRow(lines: readonly Line[], joined: string): boolean
}

const MAX_LINES = 64
const MAX_CHARACTERS = 65_536

export class LineJoiner {
  readonly #emit: (line: Line) => void
  readonly #getFormat: () => RowFormat | undefined
  #open: Line[] = []
  #characters = 0

  constructor(emit: (line: Line) => void, form: () => RowFormat | undefined) {
    this.#emit = emit
    this.#getFormat = form
  }

  get isOpen(): boolean {
    return this.#open.length > 0
  }

  push(line: Line): void {
    if (!this.isOpen && !this.#endsInQuotes(line.text)) {
      this.#emit(line)
      return
    }
    this.#open.push(line)
    this.#characters += line.text.length
    // A continuation line starts inside quotes, so the earlier lines need not be split again.
    const closes = this.#open.length > 1 && line.text.includes('"') && !this.#endsInQuotes(`"\n${line.text}`)
    if (closes) this.#close(this.#open.map((part) => part.text).join('\n'), line)
    else if (this.#open.length > MAX_LINES || this.#characters > MAX_CHARACTERS) this.#abandonJoin()
  }

  end(): void {
    while (this.isOpen) this.#abandonJoin()
  }

  #endsInQuotes(text: string): boolean {
    if (!text.includes('"')) return false
    const form = this.#getFormat()
    if (!form) return text.split('"').length % 2 === 0
    return !splitCells(text, form.delimiter) && splitCells(`${text}"`, form.delimiter) !== undefined
  }

  #close(text: string, last: Line): void {
    const form = this.#getFormat()
    if (form && (!form.fits(splitCells(text, form.delimiter) ?? []) || form.wouldHideRow(this.#open, text)))
      this.#abandonJoin()
    else this.#emit({ ...last, ...this.#drain()[0], text, isUnterminated: last.isUnterminated === true })
  }

  #abandonJoin(): void {
    const [first, ...others] = this.#drain()
    if (first) this.#emit(first)
    for (const line of others) this.push(line)
  }

  #drain(): readonly Line[] {
    const lines = this.#open
    this.#open = []
    this.#characters = 0
    return lines
  }
}
