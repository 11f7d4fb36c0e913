// Reads CSV rows. The byte scanner reads simple rows (fast path); other rows are parsed as text (slow path).
import type { Note } from '#data-readers/table/notes.ts'
import { type Skipped, countSkipped, sumSkipped } from '#federation/wire/reports/skipped.ts'

import type { RowKeyReader } from '../../table/row-keys.ts'
import { BadLines, QUOTE } from './bad-lines.ts'
import { type Delimiter, type ParsedCell, isBlank, splitCells } from '../../table/parse-cell.ts'
import { CellReader, type PointMeaning } from '../../table/cell-reader.ts'
import type { ColumnRole } from '../../table/columns.ts'
import type { Header } from './header.ts'
import { type Layout, createLayout, readUsedCells, trimCells } from './layout.ts'
import type { Matrix, MatrixBlock } from '../../table/matrix.ts'
import {
  type SplitLine,
  beginsInNumber,
  noteIncompleteRow,
  isEmptyRow,
  isGroupAnnotation,
  isComment,
} from './non-data-lines.ts'
import { notePandasIndex } from '../../table/pandas-index.ts'
import type { Rows } from '../../table/table.ts'
import { resolveMissingValues, forEachInteger } from './scanned-rows.ts'
import { OTHER_MARK } from './scanner.ts'
import type { TableSettings } from '../../table/settings.ts'
import { ShortRows } from './short-rows.ts'
import type { Line } from './line-joiner.ts'
import { type Sink, Totals } from './totals.ts'
import { UnreadableError } from '../../table/errors.ts'
import { DECLARED_MISSING, type Diagnosis } from '../../table/diagnosis.ts'
import { mayBeCutTime } from '../../time/parse-time.ts'

const DECIMAL_MARK = "name the decimal mark in the data set's csv.decimal"
/** Maximum number of non-data lines between the header and the row that determines the layout. */
const LINES_BEFORE_LAYOUT = 10

const MAX_NOTES = 3

const POINTS: Partial<Record<Delimiter, PointMeaning>> = { ',': 'decimal', ';': 'unknown' }

/** These budgets limit how many bytes of scanned rows the precision check samples. */
const SAMPLED = { initialBytes: 16_384, rowBytes: 2048, share: 0.01 }
const LONG_NUMBER = /\d[\d.,]{7}/

interface Context {
  readonly maximumRows: number
  /** Length of the file's text, if known. */
  readonly bytes: number | undefined
  readonly keys: RowKeyReader
  readonly skipped: Skipped
  readonly allowsShortRows: boolean
}

export class CsvRowReader {
  readonly #header: Header
  readonly #settings: TableSettings
  readonly #context: Context
  readonly #cells: CellReader
  readonly #bad: BadLines
  readonly #short: ShortRows
  readonly #totals: Totals
  readonly #notes: Note[] = []
  /** Bytes consumed by the rows so far. */
  #bytes = 0
  #sampledBytes = 0
  #layout: Layout | undefined

  constructor(header: Header, settings: TableSettings, context: Context) {
    this.#header = header
    this.#settings = settings
    this.#context = context
    this.#cells = new CellReader(settings, 'line')
    this.#bad = new BadLines(header, this.#cells, context.skipped, settings)
    this.#short = new ShortRows(context.allowsShortRows)
    const layout = (): Layout => this.#layout as Layout
    const sink: Sink = {
      rows: () => layout().matrix.rows,
      add: (line) => this.#add(line),
      getValues: ({ cells }) => layout().features.map((role) => this.#read(cells, role)?.value ?? NaN),
      sumsFrom: (row) => layout().matrix.sumsFrom(row),
    }
    this.#totals = new Totals(sink, settings.protectedUnit !== undefined)
  }

  get delimiter(): Delimiter {
    return this.#header.delimiter
  }

  fits(cells: readonly string[]): boolean {
    const { length } = this.#layout?.columns ?? this.#header.columns
    return cells.length >= (this.#layout?.neededCells ?? 1) && isEmptyRow(cells.slice(length))
  }

  /** Under a Rows guarantee, a stray quote must not swallow a line that is a row by itself. */
  wouldHideRow(lines: readonly Line[], joined: string): boolean {
    if (!this.#settings.protectedUnit) return false
    const layout = this.#layout ?? this.#createLayout([], 0)
    const read = (text: string) => readUsedCells(splitCells(text, this.delimiter), layout, this.#cells)
    const [last, ...middle] = lines
      .slice(1)
      .map(({ text }) => read(text))
      .reverse()
    // The rest of a record can look like a row. Joining it is harmless if it has the record's values.
    return middle.some((cells) => cells !== undefined) || (last !== undefined && last !== read(joined))
  }

  /** Fast path. Starts at line number `line` and reads rows until a line needs the slow path. */
  scan(bytes: Buffer, start: number, end: number, line: number): { at: number; rows: number } {
    if (!this.#layout?.scanner || this.#cells.marks.isUndecided || this.#totals.isBuffering)
      return { at: start, rows: 0 }
    const { matrix, scanner } = this.#layout
    const before = matrix.rows
    let at = start
    let target = this.#getWriteBlock(matrix)
    while (target && at < end) {
      const first = line + matrix.rows - before
      const row = target.row
      const next = scanner.scan(bytes, at, end, target)
      this.#findMissing(target, row, first)
      this.#samplePrecision(bytes, at, next, first)
      this.#bytes += next - at
      at = next
      if (target.row < target.rows) break
      target = this.#getWriteBlock(matrix)
    }
    return { at, rows: matrix.rows - before }
  }

  push(line: Line): void {
    const { text, isUnterminated } = line
    const cells = splitCells(text, this.#header.delimiter)
    if (isUnterminated && this.#settings.grows && !isComment(text))
      countSkipped(this.#context.skipped, 'unterminatedLine')
    else if (this.#cells.badRows && (cells ? isEmptyRow(cells) : !isComment(text)))
      this.#keepBrokenLine(line, cells ? 'has no values' : QUOTE.what, cells ?? text.split(this.delimiter))
    else if (!cells) this.#bad.handleUnsplit(line)
    else if (isEmptyRow(cells) || isGroupAnnotation(text)) countSkipped(this.#context.skipped, 'comment')
    else this.#processCells(line, cells)
  }

  skipBrokenLine(diagnosis: Diagnosis, line: number): void {
    this.#cells.skipBrokenLine(diagnosis, line)
  }

  async end(): Promise<Rows> {
    const { columns, features, matrix } = (this.#layout ??= this.#createLayout([], 0))
    const { keys, skipped } = this.#context
    const totals = this.#totals.end()
    this.#short.check(matrix.rows)
    const checked = this.#cells.check(POINTS[this.#header.delimiter] ?? 'usual', DECIMAL_MARK, matrix.rows)
    const featureColumns =
      this.#settings.featureColumns ?? features.map(({ column }) => (columns[column] ?? '').trim())
    const { delimiter, line } = this.#header
    const decimal = this.#cells.form.decimal ?? (this.#cells.marks.hasCommas ? ',' : '.')
    return {
      notes: [
        ...(checked.notes ?? []),
        ...this.#header.notes,
        ...notePandasIndex(featureColumns),
        ...this.#bad.notes,
        ...totals,
        ...this.#short.notes,
        ...this.#notes,
      ],
      rows: matrix.rows,
      ...(checked.skippedAt && { skippedAt: checked.skippedAt }),
      ...(checked.badRows && { badRows: checked.badRows }),
      skipped: sumSkipped([skipped, checked.skipped, { totals: this.#totals.count }]),
      detected: [
        { format: 'CSV', delimiter, decimal, ...(!this.#settings.csv?.header && { headerLine: line }) },
      ],
      ...keys.keys(matrix.rows),
      featureColumns,
      ...(await matrix.finish()),
    }
  }

  #processCells(given: Line, cells: string[]): void {
    this.#bytes += given.text.length + 1
    // Rebuild the layout until the first data row, because the lines above it are not representative.
    const isOpen =
      this.#layout?.matrix.rows === 0 &&
      !this.#totals.isBuffering &&
      given.line <= this.#header.line + LINES_BEFORE_LAYOUT
    if (!this.#layout || isOpen)
      this.#layout = this.#createLayout(cells, this.#layout?.firstLine ?? given.line)
    const layout = this.#layout
    trimCells(cells, layout)
    const { badRows } = this.#cells
    const line = { ...given, cells, wrong: this.#findInvalid(cells, this.#mayGrow(given)) }
    const isRow = this.#isRow(line, layout)
    const isValue = (column: number): boolean =>
      layout.used.some((role) => role.column === column && !role.key && !line.wrong.includes(role))
    // A customer may be named Total, and a prediction for a real total does less harm than a lost row.
    if (!badRows && this.#totals.consume(line, isRow, isValue)) return
    if (isRow) {
      this.#totals.release()
      this.#add(line)
    } else if (badRows && this.#bad.isBadRow(line, layout)) this.#keepBadRow(line, layout)
    else this.#bad.handle(line, layout)
  }

  #mayGrow({ isUnterminated }: Line): boolean {
    return isUnterminated === true && !this.#settings.protectedUnit && !this.#cells.badRows
  }

  #keepBadRow(line: SplitLine, layout: Layout): void {
    const damage = this.#bad.describeDamage(line, layout)
    if (damage !== undefined) {
      this.#keepBrokenLine(line, damage, line.cells)
      return
    }
    this.#totals.release()
    for (const role of line.wrong)
      this.#cells.keepBadCell(line.cells[role.column] ?? '', role, layout.matrix.rows)
    this.#add(line)
  }

  /** Only the keys are read, because shifted numbers must not decide the file's decimal mark. */
  #keepBrokenLine(line: Line, what: string, cells: readonly string[]): void {
    const { matrix, keys } = (this.#layout ??= this.#createLayout([], line.line))
    this.#totals.release()
    this.#cells.badRows?.addLine(matrix.rows, what)
    this.#add({ text: line.text, line: line.line, isUnterminated: false, cells: [], wrong: [] })
    for (const { key, column } of keys) key.put(matrix.rows - 1, cells[column] ?? '')
  }

  /** Runs in time proportional to the line's cells, regardless of the header's width. */
  #findInvalid(cells: readonly string[], isUnterminated: boolean): ColumnRole[] {
    const wrong: ColumnRole[] = []
    for (const role of (this.#layout as Layout).used) {
      if (role.column >= cells.length) break
      // In an unterminated line, the writer may still fill an empty last cell. Do not treat that cell as missing.
      const isOpen = isUnterminated && role.column === cells.length - 1
      if (!(isOpen ? this.#isComplete(cells, role) : this.#read(cells, role))) wrong.push(role)
    }
    return wrong
  }

  #isComplete(cells: readonly string[], role: ColumnRole): boolean {
    const cell = cells[role.column] ?? ''
    const isTime = this.#cells.skipReason(cell, role) === 'invalidTime'
    return (
      !(isTime && mayBeCutTime(cell, role.key?.name === this.#settings.time?.column)) &&
      this.#read(cells, { ...role, isOptional: false }) !== undefined
    )
  }

  #isRow(line: SplitLine, layout: Layout): boolean {
    const { cells, wrong, text, afterZeros } = line
    if (wrong.length > 0 || (afterZeros && beginsInNumber(line, layout))) return false
    if (cells.length >= layout.columns.length) return cells.length === layout.columns.length
    if (cells.length < layout.neededCells || isComment(text)) return false
    return line.isUnterminated ? this.#short.areAllowed : this.#short.accept(layout.matrix.rows)
  }

  #createLayout(firstRow: readonly string[], firstLine: number): Layout {
    const { keys, maximumRows } = this.#context
    return createLayout(this.#header, this.#settings, {
      firstRow,
      firstLine,
      keyColumns: keys.columns,
      maximumRows,
    })
  }

  #getWriteBlock(matrix: Matrix): MatrixBlock | undefined {
    const { bytes } = this.#context
    return matrix.getWriteBlock(bytes === undefined ? undefined : this.#bytes / bytes)
  }

  #add(given: SplitLine): void {
    const { cells, line } = given
    const { matrix, features, labels, keys, scanner, mark } = this.#layout as Layout
    const target = this.#getWriteBlock(matrix)
    if (!target) throw new UnreadableError(`it has more than ${this.#context.maximumRows} rows`)
    const wasUndecided = this.#cells.marks.isUndecided
    const read = (role: ColumnRole): number => {
      const parsed = this.#read(cells, role)
      this.#cells.record(parsed, line, role)
      return parsed?.value ?? NaN
    }
    const { values, firstLabel, row } = target
    values.set(features.map(read), row * features.length)
    values.set(labels.map(read), firstLabel + row * labels.length)
    for (const { key, column } of keys) key.put(matrix.rows, cells[column] ?? '')
    if (this.#cells.marks.isUndecided && !wasUndecided)
      forEachInteger(target, { features, labels }, (value, column) => {
        this.#cells.marks.recordInteger(value, column)
      })
    this.#notePrecision(cells, line)
    if (this.#notes.length < MAX_NOTES) this.#notes.push(...noteIncompleteRow(given, this.#layout as Layout))
    target.row += 1
    this.#cells.marks.endRow()
    if (scanner && !this.#cells.form.decimal)
      scanner.knownUses =
        this.#cells.marks.uses(mark) | (this.#cells.marks.uses(mark === '.' ? ',' : '.') << OTHER_MARK)
  }

  #read(cells: readonly string[], role: ColumnRole): ParsedCell | undefined {
    return this.#cells.read(cells[role.column] ?? '', role)
  }

  /** @param line line number of row `first` */
  #findMissing(target: MatrixBlock, first: number, line: number): void {
    const { numbers } = this.#cells.form.missing
    const layout = this.#layout as Layout
    for (const { role, row } of resolveMissingValues(target, layout, { numbers, first }))
      if (this.#cells.badRows) this.#cells.keepBadCell('', role, layout.matrix.rows - target.row + row)
      else this.#cells.addError(DECLARED_MISSING, line + row - first, role)
  }

  /** Checks a sample of the scanned rows, which is enough because precision loss affects a whole column. */
  #samplePrecision(bytes: Buffer, start: number, end: number, line: number): void {
    if (this.#sampledBytes > SAMPLED.initialBytes + this.#bytes * SAMPLED.share) return
    const text = bytes.toString('latin1', start, Math.min(end, start + SAMPLED.rowBytes))
    this.#sampledBytes += text.length
    if (!LONG_NUMBER.test(text)) return
    // Drop the last line, which may be truncated.
    const rows = text.split(/\r\n?|\n/).slice(0, -1)
    for (const [index, row] of rows.entries())
      this.#notePrecision(splitCells(row, this.#header.delimiter) ?? [], line + index)
  }

  #notePrecision(cells: readonly string[], line: number): void {
    const { features, labels } = this.#layout as Layout
    for (const role of [...features, ...labels]) {
      const cell = cells[role.column]
      const value = role.classes || isBlank(cell) ? NaN : Number(cell?.replace(',', '.'))
      if (!Number.isNaN(value)) this.#cells.precision.record(role, line, value)
    }
  }
}
