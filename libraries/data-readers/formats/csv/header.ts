// Finds the CSV header and delimiter. The header is the first line that has every column named in the manifests. Titles
// and comments may precede it. Messages never quote a candidate line, because it might be data.
import { type Note, noteAtLine } from '#data-readers/table/notes.ts'
import { type Delimiter, isNumber, splitCells } from '../../table/parse-cell.ts'
import {
  type ColumnMatches,
  describeMissing,
  listNamedColumns,
  matchColumns,
  renameColumns,
} from '../../table/match-columns.ts'
import type { TableSettings } from '../../table/settings.ts'
import type { Line } from './line-joiner.ts'
import { MismatchError, NoRowsError, UnreadableError } from '../../table/errors.ts'

/** The comma is tried first, for backward compatibility. */
const DELIMITERS: readonly Delimiter[] = [',', ';', '\t', '|']

/** The header must be within this many non-blank lines. */
const MAX_LINES = 100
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
  readonly positions: ReadonlyMap<string, number>
  /** Notes about guesses made while finding the header. */
  readonly notes: readonly Note[]
}

type Candidate = Header & ColumnMatches

export interface HeaderMatch {
  readonly header: Header
  /** Number of consumed lines that are neither the header nor in `below`. */
  readonly above: number
  /** Lines after the header that were consumed before it was confirmed. */
  readonly below: readonly Line[]
}

export class HeaderSearch {
  readonly #settings: TableSettings
  readonly #delimiters: readonly Delimiter[]
  readonly #names: readonly string[]
  /** Consumed lines that may include the header. */
  readonly #lines: Line[] = []
  /** With independent rows: all consumed lines. One that precedes the first full row must be read like any other. */
  readonly #all: Line[] = []
  #count = 0
  /** For each delimiter, the highest number of non-empty cells seen in one line. */
  readonly #cells = new Map<Delimiter, number>()
  /** The line that best matches the expected header so far. The error message describes it. */
  #best: Candidate | undefined
  #comment: Candidate | undefined
  /** A doubtful header: it has all the column names, but an earlier line is equally wide or looks like data. */
  #fallback: Candidate | undefined
  #isBelowData = false

  constructor(settings: TableSettings) {
    this.#settings = settings
    const { delimiter } = settings.csv ?? {}
    this.#names = listNamedColumns(settings)
    // With no name to look for, any title would pass for a space-separated header.
    const guesses = DELIMITERS.filter(
      (guess) => guess !== ' ' || this.#names.length > 0 || settings.csv?.header,
    )
    this.#delimiters = delimiter === undefined ? guesses : [delimiter]
  }

  /** Consumes the next non-blank line. Returns undefined until the header is found. */
  push(line: Line): HeaderMatch | undefined {
    this.#count += 1
    const names = this.#settings.csv?.header
    if (names) return this.#matchDeclared(names, line)
    if (this.#settings.protectedUnit) this.#all.push(line)
    if (!this.#isBelowData && COMMENT.test(line.text)) {
      this.#checkComment(line)
      return undefined
    }
    this.#lines.push(line)
    const found = this.#isBelowData ? this.#searchBelowData(line) : this.#searchAboveData(line)
    return found ?? (this.#lines.length > MAX_LINES ? this.end() : undefined)
  }

  /** Called at end of file or at the line limit. Returns the fallback candidate or throws. */
  end(): HeaderMatch {
    const names = this.#settings.csv?.header
    if (names && this.#lines[0]) throw this.#lengthError(names, this.#lines[0])
    if (this.#comment) return this.#toMatch(this.#comment, [], IN_COMMENT)
    const header = this.#fallback
    if (!header) throw this.#createError()
    return this.#toMatch(
      header,
      this.#lines.filter(({ line }) => line > header.line),
      BELOW_OTHERS,
    )
  }

  #checkComment({ text, line }: Line): void {
    const candidates = [text, text.replace(COMMENT, '')].flatMap((names) => this.#candidates(names, line))
    this.#comment = candidates.find((candidate) => this.#hasAllNames(candidate)) ?? this.#comment
  }

  #searchAboveData(line: Line): HeaderMatch | undefined {
    const candidates = this.#candidates(line.text, line.line)
    const header = candidates.find((candidate) => this.#hasAllNames(candidate))
    const isFirst = this.#count === 1
    if (header && (isFirst || this.#isBelowTitles(header))) return this.#toMatch(header, [])
    const reachedData = candidates.some((candidate) => isData(candidate) || this.#fitsComment(candidate))
    if (reachedData && this.#comment) return this.#toMatch(this.#comment, [line], IN_COMMENT)
    if (reachedData && this.#fallback) return this.end()
    for (const { delimiter, columns } of candidates)
      this.#cells.set(delimiter, Math.max(this.#cells.get(delimiter) ?? 0, countNonEmpty(columns)))
    this.#best = [this.#best, ...candidates].reduce(pickBetter)
    if (header && hasOnlyNames(header.cells)) this.#fallback = pickBetter(this.#fallback, header)
    this.#isBelowData = reachedData
    return undefined
  }

  /** A numeric line may be a title or a row of a headerless file. A header below that line must have no numbers. */
  #searchBelowData({ text, line }: Line): HeaderMatch | undefined {
    const candidates = this.#delimiters.flatMap((delimiter) => {
      const cells = splitCells(text, delimiter) ?? []
      return cells.length > 1 && hasOnlyNames(cells) ? [this.#candidate(cells, delimiter, line)] : []
    })
    const header = candidates.find((candidate) => this.#hasAllNames(candidate))
    if (header) return this.#toMatch(header, [], BELOW_OTHERS)
    const best = candidates.length > 0 && this.#best && isData(this.#best) ? undefined : this.#best
    this.#best = [best, ...candidates].reduce(pickBetter)
    return undefined
  }

  /** If `csv.header` is set, the delimiter comes from the first line that splits into one cell per declared name. */
  #matchDeclared(names: readonly string[], line: Line): HeaderMatch | undefined {
    this.#lines.push(line)
    const declared = this.#settings.protectedUnit && this.#settings.csv?.delimiter
    const delimiter = declared ?? this.#delimiters[this.#cellCounts(line).indexOf(names.length)]
    if (delimiter === undefined) return this.#lines.length > MAX_LINES ? this.end() : undefined
    const header = this.#candidate(names, delimiter, line.line)
    if (this.#hasAllNames(header)) return { header, above: 0, below: this.#lines }
    throw mismatchError(header, this.#settings, `in ${HEADER_SETTING}`)
  }

  #cellCounts({ text }: Line): number[] {
    return this.#delimiters.map((delimiter) => splitCells(text, delimiter)?.length ?? 0)
  }

  #lengthError(names: readonly string[], line: Line): Error {
    const cells = Math.max(...this.#cellCounts(line))
    return new UnreadableError(
      `line ${line.line} has ${cells} cells, expected ${names.length} as in ${HEADER_SETTING}${cells === 1 ? "; if spaces separate the cells, set csv.delimiter to ' '" : ''}`,
      [{ line: line.line }],
    )
  }

  /** @param doubt why the header is uncertain */
  #toMatch(header: Header, rows: readonly Line[], doubt?: string): HeaderMatch {
    const below = this.#settings.protectedUnit ? this.#all.filter(({ line }) => line > header.line) : rows
    const notes = [
      ...(doubt ? [noteAtLine(header.line, `is used as the header, although ${doubt}`)] : []),
      ...matchColumns(Object.keys(this.#settings.rename ?? {}), header.cells).notes,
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
    const columns = renameColumns(cells, this.#settings.rename)
    return { line, delimiter, cells, columns, ...matchColumns(this.#names, columns) }
  }

  #hasAllNames(candidate: Candidate): boolean {
    const { columns, missing } = candidate
    const { featureColumns, labelColumns, csv } = this.#settings
    // With no name to look for, only the number and kind of cells reveal the header and its delimiter.
    if (this.#names.length === 0 && !csv?.header) return countNonEmpty(columns) > 1 && !isData(candidate)
    return missing.length === 0 && (featureColumns !== undefined || columns.length > labelColumns.length)
  }

  /** A header must be non-numeric and wider than the titles above it, or a data row could pass for the header. */
  #isBelowTitles(header: Candidate): boolean {
    return !isData(header) && countNonEmpty(header.columns) > (this.#cells.get(header.delimiter) ?? 0)
  }

  #fitsComment({ delimiter, columns }: Candidate): boolean {
    return this.#comment?.delimiter === delimiter && this.#comment.columns.length === columns.length
  }

  #createError(): Error {
    const best = this.#best
    if (!best)
      return new (this.#count === 0 ? NoRowsError : UnreadableError)(
        'it is empty; expected a header line and rows of numbers',
      )
    if (this.#names.length === 0)
      return new MismatchError(
        `it has no header with several column names; name the columns in ${HEADER_SETTING}, or set csv.delimiter`,
      )
    if (!this.#hasAllNames(best))
      return mismatchError(best, this.#settings, `in the header: ${describe(best)}`, best.line)
    return new MismatchError(
      `line ${best.line} has the expected column names, but also numbers; if it is the header, list the lines above it in the data set's csv.skipLines`,
      [{ line: best.line }],
    )
  }
}

function mismatchError(
  { missing, columns }: Candidate,
  settings: TableSettings,
  where: string,
  line?: number,
): Error {
  if (missing.length === 0) return new UnreadableError('every column is a label; expected features too')
  const absent = { names: missing, listColumns: () => columns }
  return new MismatchError(`${describeMissing(missing, settings)} not ${where}`, [{ line, absent }])
}

function countNonEmpty(columns: readonly string[]): number {
  return columns.filter((column) => column.trim() !== '').length
}

function hasOnlyNames(cells: readonly string[]): boolean {
  return !cells.some(isNumber)
}

function isData({ columns }: Header): boolean {
  return columns.length > 1 && columns.filter(isNumber).length * 2 > columns.length
}

function pickBetter(one: Candidate | undefined, other: Candidate | undefined): Candidate | undefined {
  if (!one || !other) return one ?? other
  if (one.missing.length !== other.missing.length)
    return one.missing.length < other.missing.length ? one : other
  return one.columns.length >= other.columns.length ? one : other
}

/** Describes the line without quoting it, because in a headerless file the line is a data row. */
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
  return `line ${line} has ${length} other names; correct the name in the manifest, or map a column to it in the data set's "rename" field`
}
