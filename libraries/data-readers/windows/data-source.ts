// Reads a data set's files. Remembers each file's time format, because the combined table does not record it.
import { readRows } from '../formats/read.ts'
import type { ReadFile, Rows } from '../table/table.ts'
import type { Limits, TableSettings } from '../table/settings.ts'
import { readFiles } from '../files/read.ts'
import { MismatchError, NoRowsError, UnreadableError } from '../table/errors.ts'
import { KeyColumn } from '../table/key-column.ts'
import { LongCells, type LongForm } from './long-form.ts'
import { noteCutLists, withReport } from '../table/report.ts'
import { GroupNumbers } from '../table/row-keys.ts'
import type { ClockChange } from '../table/time-columns.ts'

export interface SourceSettings extends TableSettings {
  readonly longForm?: LongForm | undefined
  /** The only columns that infer-settings.ts may use without a setting that names them. Default: all. */
  readonly inferableColumns?: readonly string[] | undefined
  /** See DatasetConfiguration. */
  readonly minFilteredRows?: number | undefined
}

/** The row range of one file in the combined table. */
interface FilePart {
  readonly start: number
  readonly end: number
  readonly timeFormat: string | undefined
}

export interface RawTable {
  readonly table: Rows
  readonly settings: SourceSettings & { readonly groupNumbers: GroupNumbers }
  readonly files: readonly FilePart[]
  readonly clockChanges: readonly ClockChange[]
}

const SHORT_TIMES =
  'times of day such as 15 are read as hours, although others are hhmm; write 00:15 for minutes'

export class DataSource {
  readonly #path: string
  readonly #limits: Limits
  readonly #describeError: (error: unknown) => string
  #first: { readonly path: string; readonly settings: TableSettings } | undefined

  constructor(path: string, limits: Limits, reasonOf: (error: unknown) => string) {
    this.#path = path
    this.#limits = limits
    this.#describeError = reasonOf
  }

  async read(given: SourceSettings): Promise<RawTable> {
    const settings = { ...given, groupNumbers: given.groupNumbers ?? new GroupNumbers() }
    const files: FilePart[] = []
    const clockChanges: ClockChange[] = []
    const read: ReadFile = async (path, own, limits) => {
      this.#first ??= { path, settings: own }
      const shared = { ...own, groupNumbers: settings.groupNumbers, longForm: settings.longForm }
      const {
        clockChanges: changes = [],
        hasGuessedMinutes,
        ...rows
      } = await this.#readFile(path, shared, limits)
      const start = files.at(-1)?.end ?? 0
      files.push({ start, end: start + rows.rows, timeFormat: rows.timeFormat })
      for (const { row, shift } of changes) clockChanges.push({ row: start + row, shift })
      return hasGuessedMinutes && settings.protectedUnit ? withReport(rows, { notes: [SHORT_TIMES] }) : rows
    }
    const table = await readFiles(this.#path, settings, {
      limits: this.#limits,
      read,
      reasonOf: this.#describeError,
    }).catch((error: unknown) => toEmptyTable(error, settings))
    const timeFormat = [...new Set(files.map((file) => file.timeFormat))].filter(Boolean).join(', ')
    return {
      table: { ...noteCutLists(table), ...(timeFormat && { timeFormat }) },
      settings,
      files,
      clockChanges,
    }
  }

  /** Checks all names in a single read. */
  async hasAnyColumn([first = '', ...others]: readonly string[]): Promise<boolean> {
    return await this.hasColumns([first], Object.fromEntries(others.map((name) => [name, first])))
  }

  /** Whether the first file has these columns. Stops reading at their first cell. Call `read` beforehand. */
  async hasColumns(names: readonly string[], aliases: TableSettings['rename'] = {}): Promise<boolean> {
    if (!this.#first) return false
    const { path, settings } = this.#first
    const stop = (): never => {
      throw new UnreadableError('probe found the columns')
    }
    // Keep the time column, so that a title line is not mistaken for the header.
    const probe = {
      ...settings,
      ...NO_COLUMNS,
      groupNumbers: undefined,
      extraKeys: names.map((name) => new KeyColumn(name, stop, stop)),
      rename: { ...aliases, ...settings.rename },
    }
    return await readRows(path, probe, this.#limits).then(
      () => true,
      (error: unknown) => !(error instanceof MismatchError),
    )
  }

  /** Reads one file that has a column for each quantity. */
  protected async readWide(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
    return await readRows(path, settings, limits)
  }

  async #readFile(path: string, settings: SourceSettings, limits: Limits): Promise<Rows> {
    const { longForm, labelColumns } = settings
    if (!longForm) return await this.readWide(path, settings, limits)
    const cells = new LongCells(settings, longForm)
    // Labels may be tags or separate columns.
    const own = (await this.hasColumns([longForm.tagColumn, ...labelColumns])) ? labelColumns : []
    const keys = { ...settings, ...NO_COLUMNS, labelColumns: own, extraKeys: cells.columns }
    return cells.interpret(await readRows(path, keys, limits))
  }
}

/** Under a protected unit, a file without even a header has no rows, if the model names the columns. */
function toEmptyTable(error: unknown, { protectedUnit, featureColumns }: SourceSettings): Rows {
  if (!(error instanceof NoRowsError && protectedUnit && featureColumns)) throw error
  const none = { rows: 0, features: new Float32Array(), labels: new Float32Array() }
  return { ...none, featureColumns, skipped: { emptyFile: 1 } }
}

const NO_COLUMNS = { featureColumns: [], labelColumns: [], where: undefined }
