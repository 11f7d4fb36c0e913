// Classifies each unusable line below the header. Either the line is skipped or the file is rejected.
import { type Note, noteAtLine } from '#data-readers/table/notes.ts'
import { type SkipReason, type Skipped, countSkipped } from '#federation/wire/reports/skipped.ts'

import type { CellReader } from '../../table/cell-reader.ts'
import { isBlank, isNumber } from '../../table/parse-cell.ts'
import type { ColumnRole } from '../../table/columns.ts'
import type { Header } from './header.ts'
import { compareWithHeader } from './repeated-header.ts'
import type { Layout } from './layout.ts'
import { isFilter } from '../../table/row-filter.ts'
import { isMissing } from '../../table/missing.ts'
import { type SplitLine, isComment, looksLikeNote, mayBeUnits, getHarmlessReason } from './non-data-lines.ts'
import type { TableSettings } from '../../table/settings.ts'
import type { Line } from './line-joiner.ts'
import { NO_NUMBERS, type Diagnosis } from '../../table/diagnosis.ts'

export const QUOTE: Diagnosis = {
  what: 'has a double quote that does not enclose a whole cell',
  remedies: [],
}
const SPLIT_FILE = 'split the file into one file per part'
const OTHER_HEADERS = {
  reordered: { what: 'lists the columns in a different order than the header', remedies: [SPLIT_FILE] },
  renamed: { what: 'is a header with different columns', remedies: [SPLIT_FILE] },
} satisfies Record<string, Diagnosis>
const DECIMAL_COMMAS = 'a number with a decimal comma needs quotes where commas separate cells'

/** Loggers write units, the aggregation type and sometimes a description below the header. */
export const MAX_UNIT_LINES = 3

export class BadLines {
  readonly #header: Header
  readonly #cells: CellReader
  /** Skipped lines that are exempt from the bad-row limit. CellReader counts all other skipped lines. */
  readonly #skipped: Skipped
  readonly #settings: TableSettings
  /** Line number of the last repeated header. */
  #repeatedAt = -Infinity
  readonly notes: Note[] = []

  constructor(header: Header, cells: CellReader, skipped: Skipped, settings: TableSettings) {
    this.#settings = settings
    this.#header = header
    this.#cells = cells
    this.#skipped = skipped
  }

  /** Whether `handle` would count the line as a lost row, or reject the file because of its cells. */
  isBadRow(line: SplitLine, layout: Layout): boolean {
    const names = compareWithHeader(line, layout, this.#header, this.#settings.rename)
    const reason = this.#findHarmlessReason(line, layout, names === 'same')
    return reason ? reason === 'brokenLine' : !names
  }

  /** Returns undefined if only some cells are at fault. */
  describeDamage(line: SplitLine, { columns: { length } }: Layout): string | undefined {
    if (line.afterZeros) return 'is damaged by zero bytes'
    return line.cells.length === length ? undefined : this.#diagnoseLength(line, length).what
  }

  handleUnsplit({ text, line, isUnterminated, afterZeros }: Line): void {
    if (afterZeros) return
    if (isComment(text)) countSkipped(this.#skipped, 'comment')
    else if (isUnterminated) countSkipped(this.#skipped, 'brokenLine')
    else this.#cells.skipBrokenLine(QUOTE, line)
  }

  handle(line: SplitLine, layout: Layout): void {
    const names = compareWithHeader(line, layout, this.#header, this.#settings.rename)
    const reason = this.#findHarmlessReason(line, layout, names === 'same')
    if (reason === 'repeatedHeader') this.#repeatedAt = line.line
    if (reason === 'comment' && names === 'reordered' && this.notes.length === 0)
      this.notes.push(
        noteAtLine(
          line.line,
          `is a comment that ${OTHER_HEADERS.reordered.what}; if it applies to the rows below it, ${SPLIT_FILE}`,
        ),
      )
    if (reason) countSkipped(this.#skipped, reason)
    else if (names && names !== 'same') this.#handleOtherHeader(names, line.line)
    else this.#handleDamaged(line, layout)
  }

  /** A row whose category is spelled like a column can pass for a renamed header, but not for a complete one. */
  #handleOtherHeader(kind: keyof typeof OTHER_HEADERS, line: number): void {
    if (kind === 'reordered' || !this.#settings.protectedUnit) {
      this.#reject(OTHER_HEADERS[kind], line)
      return
    }
    this.#cells.skipBrokenLine(OTHER_HEADERS.renamed, line)
    if (this.notes.length === 0)
      this.notes.push(noteAtLine(line, `may be a header with different columns; if so, ${SPLIT_FILE}`))
  }

  #findHarmlessReason(line: SplitLine, layout: Layout, hasSameNames: boolean): SkipReason | undefined {
    const columns = layout.columns.length
    const reason = getHarmlessReason(line, columns, this.#header.cells) ?? this.#reasonAtTop(line, layout)
    if (reason) return reason
    if (hasSameNames && line.cells.length === columns) return 'repeatedHeader'
    const isBelowHeader = line.line - this.#repeatedAt <= (this.#skipped.units ? MAX_UNIT_LINES : 0)
    if (isBelowHeader && mayBeUnits(line, layout) && !this.#looksLikeRow(line, layout)) return 'units'
    return this.#isNote(line, layout) ? 'comment' : undefined
  }

  /** The model's classes decide what is evidence, and under a Rows guarantee they must not choose rows. */
  #isNote(line: SplitLine, layout: Layout): boolean {
    if (this.#settings.protectedUnit || !looksLikeNote(line.cells, layout.columns.length)) return false
    // A row with only a name is owed its reason.
    if (this.#cells.badRows && line.cells.length === layout.columns.length) return false
    return this.#listEvidence(line, layout).every(isBlank)
  }

  #handleDamaged(line: SplitLine, layout: Layout): void {
    const columns = layout.columns.length
    // The NUL bytes are already counted as one lost row. Count a second row only if they damaged two rows.
    if (line.afterZeros)
      countSkipped(
        this.#skipped,
        'zeroBytes',
        Number(line.afterZeros === 'cutting' && line.cells.length >= columns),
      )
    else if (line.cells.length === columns) this.#handleFullWidth(line, layout)
    else this.#cells.skipBrokenLine(this.#diagnoseLength(line, columns), line.line)
  }

  /** A line without numbers directly below the header holds units, unless one of its cells looks like data. */
  #reasonAtTop(line: SplitLine, layout: Layout): SkipReason | undefined {
    const units = this.#skipped.units ?? 0
    if (!this.#isAtTop(layout) || units >= MAX_UNIT_LINES || !mayBeUnits(line, layout)) return undefined
    if (!this.#looksLikeRow(line, layout)) return 'units'
    // Release 0.2.0 skipped a first line without numbers, whatever its label cell contained.
    const lacksLabel = line.wrong.some((role) => this.#getSkipReason(line, role) === 'missingLabel')
    return line.line === layout.firstLine && units === 0 && !lacksLabel ? 'brokenLine' : undefined
  }

  #isAtTop({ matrix }: Layout): boolean {
    return matrix.rows === 0 && !this.#cells.hasSkipped
  }

  #looksLikeRow(line: SplitLine, layout: Layout): boolean {
    const { used } = layout
    const cells = used.some(({ rules }) => rules)
      ? line.cells
      : used.map(({ column }) => line.cells[column] ?? '')
    return this.#listEvidence(line, layout).length > 0 || cells.every(isMissing)
  }

  /** Returns the cells that are values of their columns. */
  #listEvidence(line: SplitLine, { used }: Layout): string[] {
    const wrong = new Set(line.wrong)
    const getCell = ({ column }: ColumnRole): string => line.cells[column] ?? ''
    const isEvidence = (role: ColumnRole): boolean => {
      if (wrong.has(role)) return role.isLabel === true && this.#cells.form.missing.has(getCell(role))
      // A group cell accepts any string, so of the key cells only a valid time shows that the line is data.
      return role.key ? this.#getSkipReason(line, role) === 'invalidTime' : !isMissing(getCell(role))
    }
    return used.filter(isEvidence).map(getCell)
  }

  #getSkipReason({ cells }: SplitLine, role: ColumnRole): SkipReason | undefined {
    return this.#cells.skipReason(cells[role.column] ?? '', role)
  }

  #handleFullWidth({ cells, wrong, line }: SplitLine, { used }: Layout): void {
    const isSkipped = (role: ColumnRole): boolean => this.#cells.skipRow(cells[role.column] ?? '', role, line)
    // Filters and labels come first, because the rows that they skip may be exempt from the bad-row limit.
    if ([...wrong.filter(isFilter), ...wrong.filter(({ isLabel }) => isLabel), ...wrong].some(isSkipped))
      return
    if (wrong.length === used.length && !cells.some(isNumber) && wrong.some(({ classes }) => !classes)) {
      this.#cells.skipBrokenLine(NO_NUMBERS, line)
      return
    }
    for (const role of wrong) this.#cells.addCellError(cells[role.column] ?? '', role, line)
    this.#cells.endLine(line)
  }

  #diagnoseLength({ cells: { length } }: SplitLine, columns: number): Diagnosis {
    const remedies = length > columns && this.#header.delimiter === ',' ? [DECIMAL_COMMAS] : []
    return { kind: 'cells', what: `has ${length} cells, expected ${columns} as in the header`, remedies }
  }

  #reject(diagnosis: Diagnosis, line: number): void {
    this.#cells.addError(diagnosis, line)
    this.#cells.endLine(line)
  }
}
