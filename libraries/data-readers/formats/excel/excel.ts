// Reads one sheet of a workbook. Its rows go through the CSV reader, because sheets have the same titles, units and
// totals as the CSV files that are saved from them. A line's number is that of its row.
import { MismatchError } from '../../table/errors.ts'
import { withReport } from '../../table/report.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import type { Rows } from '../../table/table.ts'
import { fromExcelDays } from '../../time/parse-time.ts'
import { CsvReader } from '../csv/csv.ts'
import { RowSources, toColumn } from './totals.ts'
import { openWorkbook, RichText, type Workbook } from './workbook.ts'
import { type Archive, type Attributes, corrupt, XmlParts } from './xml-parts.ts'
import { matchColumns } from '../../table/match-columns.ts'

const MAX_ROWS = 2 ** 20
const MAX_COLUMNS = 2 ** 14
const MAX_ROW_LENGTH = 2 ** 22
const BATCH_LENGTH = 2 ** 16
const DAY_MS = 86_400_000

export async function readWorkbook(archive: Archive, settings: TableSettings, limits: Limits): Promise<Rows> {
  const parts = new XmlParts(archive, limits.maximumBytes)
  const workbook = await openWorkbook(parts, settings.sheet)
  try {
    const rows = await readSheet(parts, workbook, settings, limits)
    return withReport({ ...rows, detected: [{ format: 'Excel' }] }, { notes: workbook.notes })
  } catch (error) {
    throw error instanceof MismatchError
      ? new MismatchError([error.message, ...workbook.notes].join('; '), error.places)
      : error
  }
}

async function readSheet(
  parts: XmlParts,
  workbook: Workbook,
  settings: TableSettings,
  limits: Limits,
): Promise<Rows> {
  /** The number of columns up to the header's last name, once the header is known. */
  let named = settings.csv?.header?.length
  let widest = 0
  let lastRow = 0
  let beyond = 0
  let totals = 0
  let batch = ''
  const onHeader = (names: readonly string[], line: number): void => {
    named = names.findLastIndex((name) => name.trim() !== '') + 1
    sheet.width = named
    const clock = settings.time?.timeOfDayColumn
    if (clock !== undefined) sheet.clockColumn = matchColumns([clock], names).positions.get(clock)
    settings.onHeader?.(names, line)
  }
  const reader = new CsvReader(
    { ...settings, csv: { ...settings.csv, delimiter: ',' }, onHeader },
    limits.maximumRows,
  )
  const flush = (): void => {
    // Shared strings and empty cells make the text longer than its XML.
    parts.spend(batch.length)
    reader.read(Buffer.from(batch))
    batch = ''
  }
  const sheet = new SheetCells(workbook, settings.csv?.decimal ?? '.', (row, cells, isTotal) => {
    if (!(row > lastRow && row <= MAX_ROWS)) throw corrupt()
    // A sum above the header, or beside its names, is no row of the table.
    if (isTotal && named !== undefined) {
      totals += 1
      return
    }
    widest = Math.max(widest, cells.length)
    if (cells.length > (named ?? widest)) beyond += 1
    cells.length = named ?? widest
    batch += `${'\n'.repeat(row - lastRow - 1)}${cells.join()}\n`
    lastRow = row
    if (named === undefined || batch.length > BATCH_LENGTH) flush()
  })
  sheet.width = named ?? Infinity
  await parts.read(workbook.sheet, sheet)
  flush()
  const notes = [
    ...(beyond > 0 ? [`${beyond} rows have cells to the right of the header, which are not read`] : []),
    ...(sheet.uncomputed > 0
      ? [`${sheet.uncomputed} formulas have no stored result and are empty; open and save the workbook`]
      : []),
    ...(workbook.totals
      ? []
      : [
          "the sheet's table definitions are damaged, so a row of totals may be read; open and save the workbook",
        ]),
  ]
  return withReport(await reader.end(), { notes, skipped: { totals } })
}

type OnRow = (row: number, cells: string[], isTotal: boolean) => void

const createRow = (number: number) => ({
  number,
  cells: [] as string[],
  column: -1,
  length: 0,
  sources: new RowSources(),
})

/** Passes on each row that has a value, with its cells as they would be in a CSV file. Empty cells are holes. */
class SheetCells {
  uncomputed = 0
  /** The column of the times of day, where a duration is not turned into seconds. */
  clockColumn: number | undefined
  /** Cells to the right of the header are not read, so they do not decide whether a row is a total. */
  width = Infinity
  readonly #workbook: Workbook
  readonly #decimal: string
  readonly #onRow: OnRow
  readonly #inline = new RichText()
  #row = createRow(0)
  /** The id of the last formula, if it is shared. */
  #shared: string | undefined
  #cell = { attributes: {} as Attributes, value: '', formula: undefined as string | undefined }

  constructor(workbook: Workbook, decimal: string, onRow: OnRow) {
    this.#workbook = workbook
    this.#decimal = decimal
    this.#onRow = onRow
  }

  readonly open = (tag: string, getAttributes: () => Attributes): void => {
    if (tag === 'c') this.#cell = { attributes: getAttributes(), value: '', formula: undefined }
    else if (tag === 'f') this.#shared = getAttributes()['si']
    else if (tag === 'row') this.#row = createRow(Number(getAttributes()['r'] ?? this.#row.number + 1))
  }

  readonly close = (tag: string, text: string): void => {
    if (tag === 'v') this.#cell.value = text
    else if (tag === 'c') this.#addCell()
    else if (tag === 'f') this.#cell.formula = text
    else if (tag === 'is') this.#cell.value = this.#inline.take()
    else if (tag !== 'row') this.#inline.close(tag, text)
    else this.#endRow()
  }

  #endRow(): void {
    const { number, cells, sources } = this.#row
    if (cells.length > 0) this.#onRow(number, cells, sources.isTotal(this.#workbook.totals?.get(number)))
  }

  #addCell(): void {
    const row = this.#row
    const { attributes, value, formula } = this.#cell
    const { r: reference, t: type } = attributes
    row.column = reference === undefined ? row.column + 1 : toColumn(reference)
    this.#addSource()
    if (value === '' && formula !== undefined && type !== 'str') this.uncomputed += 1
    const text = value && this.#format(value, attributes)
    row.length += text.length
    if (row.column < 0 || row.column >= MAX_COLUMNS || row.length > MAX_ROW_LENGTH) throw corrupt()
    if (text !== '') row.cells[row.column] = toCsvCell(text)
  }

  #addSource(): void {
    const { sources, column, number } = this.#row
    const { attributes, value, formula } = this.#cell
    if (value !== '' && column < this.width)
      sources.add(column, number, {
        formula,
        shared: this.#shared,
        isNumber: (attributes['t'] ?? 'n') === 'n',
      })
  }

  #format(value: string, { t: type = 'n', s: style = '0' }: Attributes): string {
    if (type === 'b') return String(value === '1' || value === 'true')
    if (type === 'n') return this.#formatTime(Number(value), Number(style)) ?? this.#formatNumber(value)
    const text = type === 's' ? this.#workbook.strings[Number(value)] : value
    if (text === undefined) throw corrupt()
    return text
  }

  #formatTime(days: number, style: number): string | undefined {
    const kind = this.#workbook.kinds[style] ?? 'number'
    if (kind === 'number') return undefined
    if (kind === 'duration' && this.#row.column !== this.clockColumn)
      return this.#formatNumber(String(Math.round(days * DAY_MS) / 1000))
    // Excel stores the hour 24:00 as one day, which is otherwise a date. Hours that a formula adds up miss it slightly.
    if (Math.round(days * DAY_MS) === DAY_MS && this.#row.column === this.clockColumn) return '24:00:00'
    const time = fromExcelDays(days + this.#workbook.dayOffset)
    if (Number.isNaN(time)) return undefined
    return new Date(time)
      .toISOString()
      .slice(days < 1 ? 11 : 0, -1)
      .replace('.000', '')
  }

  /** A further 0 tells the CSV reader that 1.234 is no thousand. */
  #formatNumber(text: string): string {
    return (text.at(-4) === '.' && /\d{3}$/.test(text) ? `${text}0` : text).replace('.', this.#decimal)
  }
}

function toCsvCell(text: string): string {
  return /[",\r\n\0\uFFFD]/.test(text)
    ? `"${text.replaceAll('"', '""').replaceAll(/[\r\n\0\uFFFD]+/g, ' ')}"`
    : text
}
