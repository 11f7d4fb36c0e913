// Maps the named columns of a typed file to features, labels and keys, and enforces the column limits.
import { type Roles, assignRoles } from '../../table/columns.ts'
import type { Parts } from '../../table/matrix.ts'
import { toNotesField } from '../../table/notes.ts'
import { describeMissing, listNamedColumns, matchColumns, renameColumns } from '../../table/match-columns.ts'
import type { Rows } from '../../table/table.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { MismatchError, UnreadableError } from '../../table/errors.ts'
import { quote } from '../../table/diagnosis.ts'
import { RowKeyReader } from '../../table/row-keys.ts'

/** This limit is large enough for an RGB image of 512 × 512 pixels. */
export const MAX_COLUMNS = 2 ** 20

export function checkColumnCount(count: number): void {
  if (count > MAX_COLUMNS) throw new UnreadableError(`it has more than ${MAX_COLUMNS} columns`)
}

/** Limits the total length of column names. Each list element repeats the name of its list, which adds up. */
const MAX_NAME_CHARACTERS = 2 ** 27

export function checkNameCharacters(count: number): void {
  if (count > MAX_NAME_CHARACTERS)
    throw new UnreadableError(`its column names have more than ${MAX_NAME_CHARACTERS} characters in total`)
}

export class TypedLayout {
  readonly roles: Roles
  readonly #featureColumns: readonly string[]
  readonly #keys: RowKeyReader
  readonly maximumRows: number
  readonly #notes: readonly string[]
  #columns: ReadonlySet<number> | undefined

  /** @param names column names in file order */
  constructor(names: readonly string[], settings: TableSettings, { maximumBytes, maximumRows }: Limits) {
    settings.onColumns?.(names)
    const columns = settings.rename ? renameColumns(names, settings.rename) : names
    this.#keys = new RowKeyReader(settings)
    const keyColumns = this.#keys.columns
    const { positions, missing, notes } = matchColumns(listNamedColumns(settings), columns)
    if (missing.length > 0)
      throw new MismatchError(
        `${describeMissing(missing, settings)} not in the file, which has ${columns.length} columns${hintAtList(missing[0] ?? '', columns)}`,
      )
    this.#notes = notes
    this.roles = assignRoles(columns, { places: positions, keyColumns }, settings)
    const { features, labels } = this.roles
    if (features.length === 0 && !settings.featureColumns)
      throw new UnreadableError('every column is a label; expected features too')
    const rowBytes = (features.length + labels.length) * Float32Array.BYTES_PER_ELEMENT
    this.maximumRows = Math.min(maximumRows, Math.floor(maximumBytes / rowBytes))
    this.#featureColumns = settings.featureColumns ?? features.map(({ column }) => columns[column] ?? '')
  }

  /** The file columns to read. Labels and keys come first because they determine which rows are skipped. */
  get columns(): ReadonlySet<number> {
    const { features, labels, keys } = this.roles
    return (this.#columns ??= new Set([...labels, ...keys, ...features].map(({ column }) => column)))
  }

  toRows(rows: number, parts: Parts, checked: Pick<Rows, 'notes' | 'skipped'>): Rows {
    const table = { rows, featureColumns: this.#featureColumns, ...this.#keys.keys(rows), ...parts }
    return { ...table, ...checked, ...toNotesField([...this.#notes, ...(checked.notes ?? [])]) }
  }
}

function hintAtList(name: string, columns: readonly string[]): string {
  if (!columns.includes(`${name}.0`)) return ''
  return `; ${quote(name)} has several values in each row: name each, as in ${quote(`${name}.0`)}, or save class numbers instead of one-hot labels`
}

export function tooManyRows({ maximumRows }: TypedLayout): UnreadableError {
  return new UnreadableError(`it has more than ${maximumRows} rows`)
}
