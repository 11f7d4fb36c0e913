// Finds the CSV header and delimiter: the first line that has every column named in the manifests. Titles and comments
// may precede it. Any candidate line might be data, so messages give counts and never quote it.
import { type Delimiter, isNumber, splitCells } from './cells.ts'
import { type Places, absent, namesOf, placesOf, renamed } from './places.ts'
import type { TableSettings } from './settings.ts'
import type { Line } from './spanning-lines.ts'
import { Mismatch, NoRows, Unreadable } from './unreadable.ts'

/** The comma is tried first, for backward compatibility. */
const DELIMITERS: readonly Delimiter[] = [',', ';', '\t', '|']

/** The header must be within this many non-blank lines. */
const MOST_LINES = 100
const HEADER_SETTING = "the data set's csv.header"
const IN_COMMENT = 'it begins like a comment'
const BELOW_OTHERS = 'a line above it is as wide or looks like data'
export const COMMENT = /^\s*(?:#+|\/\/|%)\s*/

export interface Header {
  readonly line: number
  readonly delimiter: Delimiter
  /** Column names after applying `rename`. */
  readonly columns: readonly string[]
  /** The raw header cells, used to recognize a repeated header. */
  readonly cells: readonly string[]
  /** Index of each column that the manifests name. */
  readonly places: ReadonlyMap<string, number>
  /** Guesses made while finding the header. */
  readonly notes: readonly string[]
}

type Candidate = Header & Places

export interface Found {
  readonly header: Header
  /** Number of consumed lines that are neither the header nor in `below`. */
  readonly above: number
  /** Lines after the header that were consumed before it was confirmed. */
  readonly below: readonly Line[]
}

export class HeaderSearch {
  readonly #model: TableSettings
  readonly #delimiters: readonly Delimiter[]
  readonly #names: readonly string[]
  /** Consumed lines that may include the header. */
  readonly #lines: Line[] = []
  #count = 0
  /** For each delimiter, the most non-empty cells in any line so far. */
  readonly #cells = new Map<Delimiter, number>()
  /** The closest match so far, used in the error message. */
  #best: Candidate | undefined
  #comment: Candidate | undefined
  /** Has all names, but an earlier line is as wide or looks like data. Used unless a better candidate follows. */
  #doubtful: Candidate | undefined
  #isBelowData = false

  constructor(model: TableSettings) {
    this.#model = model
    const { delimiter } = model.csv ?? {}
    this.#delimiters = delimiter === undefined ? DELIMITERS : [delimiter]
    this.#names = namesOf(model)
  }

  /** Consumes the next non-blank line. Returns undefined until the header is found. */
  take(line: Line): Found | undefined {
    this.#count += 1
    const names = this.#model.csv?.header
    if (names) return this.#takeDeclared(names, line)
    if (!this.#isBelowData && COMMENT.test(line.text)) {
      this.#takeComment(line)
      return undefined
    }
    this.#lines.push(line)
    const found = this.#isBelowData ? this.#takeBelowData(line) : this.#takeAboveData(line)
    return found ?? (this.#lines.length > MOST_LINES ? this.end() : undefined)
  }

  /** Called at end of file or at the line limit. Returns the fallback candidate or throws. */
  end(): Found {
    const names = this.#model.csv?.header
    if (names && this.#lines[0]) throw this.#wrongLength(names, this.#lines[0])
    if (this.#comment) return this.#found(this.#comment, [], IN_COMMENT)
    const header = this.#doubtful
    if (!header) throw this.#failure()
    return this.#found(
      header,
      this.#lines.filter(({ line }) => line > header.line),
      BELOW_OTHERS,
    )
  }

  #takeComment({ text, line }: Line): void {
    const candidates = [text, text.replace(COMMENT, '')].flatMap((names) => this.#candidates(names, line))
    this.#comment = candidates.find((candidate) => this.#isWhole(candidate)) ?? this.#comment
  }

  #takeAboveData(line: Line): Found | undefined {
    const candidates = this.#candidates(line.text, line.line)
    const header = candidates.find((candidate) => this.#isWhole(candidate))
    const isFirst = this.#count === 1
    if (header && (isFirst || this.#isBelowTitles(header))) return this.#found(header, [])
    const isOver = candidates.some((candidate) => isData(candidate) || this.#fitsComment(candidate))
    if (isOver && this.#comment) return this.#found(this.#comment, [line], IN_COMMENT)
    if (isOver && this.#doubtful) return this.end()
    for (const { delimiter, columns } of candidates)
      this.#cells.set(delimiter, Math.max(this.#cells.get(delimiter) ?? 0, written(columns)))
    this.#best = [this.#best, ...candidates].reduce(better)
    if (header && hasOnlyNames(header.cells)) this.#doubtful = better(this.#doubtful, header)
    this.#isBelowData = isOver
    return undefined
  }

  /** A numeric line may be a title or a headerless row. Below it, a header must contain no numbers. */
  #takeBelowData({ text, line }: Line): Found | undefined {
    const candidates = this.#delimiters.flatMap((delimiter) => {
      const cells = splitCells(text, delimiter) ?? []
      return cells.length > 1 && hasOnlyNames(cells) ? [this.#candidate(cells, delimiter, line)] : []
    })
    const header = candidates.find((candidate) => this.#isWhole(candidate))
    if (header) return this.#found(header, [], BELOW_OTHERS)
    const best = candidates.length > 0 && this.#best && isData(this.#best) ? undefined : this.#best
    this.#best = [best, ...candidates].reduce(better)
    return undefined
  }

  /** With `csv.header`, the first line that splits into that many cells determines the delimiter. */
  #takeDeclared(names: readonly string[], line: Line): Found | undefined {
    this.#lines.push(line)
    const delimiter = this.#delimiters[this.#cellCounts(line).indexOf(names.length)]
    if (delimiter === undefined) return this.#lines.length > MOST_LINES ? this.end() : undefined
    const header = this.#candidate(names, delimiter, line.line)
    if (this.#isWhole(header)) return { header, above: 0, below: this.#lines }
    throw mismatch(header.missing, this.#model, `in ${HEADER_SETTING}`)
  }

  #cellCounts({ text }: Line): number[] {
    return this.#delimiters.map((delimiter) => splitCells(text, delimiter)?.length ?? 0)
  }

  #wrongLength(names: readonly string[], line: Line): Error {
    const cells = Math.max(...this.#cellCounts(line))
    return new Unreadable(
      `line ${line.line} has ${cells} cells, expected ${names.length} as in ${HEADER_SETTING}`,
    )
  }

  /** @param doubt why the header is uncertain */
  #found(header: Header, below: readonly Line[], doubt?: string): Found {
    const notes = [
      ...(doubt ? [`line ${header.line} is used as the header, although ${doubt}`] : []),
      ...placesOf(Object.keys(this.#model.rename ?? {}), header.cells).notes,
      ...header.notes,
    ]
    return { header: { ...header, notes }, above: this.#count - below.length - 1, below }
  }

  #candidates(text: string, line: number): Candidate[] {
    return this.#delimiters.flatMap((delimiter) => {
      const cells = splitCells(text, delimiter)
      return cells ? [this.#candidate(cells, delimiter, line)] : []
    })
  }

  #candidate(cells: readonly string[], delimiter: Delimiter, line: number): Candidate {
    const columns = renamed(cells, this.#model.rename)
    return { line, delimiter, cells, columns, ...placesOf(this.#names, columns) }
  }

  #isWhole({ columns, missing }: Candidate): boolean {
    const { featureColumns, labelColumns } = this.#model
    return missing.length === 0 && (featureColumns !== undefined || columns.length > labelColumns.length)
  }

  /** A header is wider than the titles above it and not numeric; otherwise a row containing a name could match. */
  #isBelowTitles(header: Candidate): boolean {
    return !isData(header) && written(header.columns) > (this.#cells.get(header.delimiter) ?? 0)
  }

  #fitsComment({ delimiter, columns }: Candidate): boolean {
    return this.#comment?.delimiter === delimiter && this.#comment.columns.length === columns.length
  }

  #failure(): Error {
    const best = this.#best
    if (!best)
      return new (this.#count === 0 ? NoRows : Unreadable)(
        'it is empty; expected a header line and rows of numbers',
      )
    if (!this.#isWhole(best)) return mismatch(best.missing, this.#model, `in the header: ${describe(best)}`)
    return new Mismatch(
      `line ${best.line} has the expected column names, but also numbers; if it is the header, list the lines above it in the data set's csv.skipLines`,
    )
  }
}

function mismatch(missing: readonly string[], model: TableSettings, where: string): Error {
  if (missing.length === 0) return new Unreadable('every column is a label; expected features too')
  return new Mismatch(`${absent(missing, model)} not ${where}`)
}

function written(columns: readonly string[]): number {
  return columns.filter((column) => column.trim() !== '').length
}

function hasOnlyNames(cells: readonly string[]): boolean {
  return !cells.some(isNumber)
}

function isData({ columns }: Header): boolean {
  return columns.length > 1 && columns.filter(isNumber).length * 2 > columns.length
}

function better(one: Candidate | undefined, other: Candidate | undefined): Candidate | undefined {
  if (!one || !other) return one ?? other
  if (one.missing.length !== other.missing.length)
    return one.missing.length < other.missing.length ? one : other
  return one.columns.length >= other.columns.length ? one : other
}

/** Describes the line by counts only, because in a headerless file it is a data row. */
function describe({ line, columns }: Candidate): string {
  const { length } = columns
  const numbers = columns.filter(isNumber).length
  if (length === 1) {
    return `line ${line} has no comma, semicolon, tab or |; if something else separates cells, set the data set's csv.delimiter`
  }
  if (numbers * 2 >= length) {
    const seen = `line ${line} looks like data (${numbers} of its ${length} cells are numbers)`
    return `${seen}; write a line above it that names the columns, or name them in ${HEADER_SETTING}`
  }
  return `line ${line} has ${length} other names; use the data set's rename to map columns to the expected names`
}
