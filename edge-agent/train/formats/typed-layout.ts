// Maps the named columns of a typed file to features, labels and keys, and enforces the column limits.
import { type Roles, rolesOf } from '../table/columns.ts'
import type { Parts } from '../table/matrix.ts'
import { notesOf } from '../table/notes.ts'
import { absent, namesOf, placesOf, renamed } from '../table/places.ts'
import type { Rows } from '../table/rows.ts'
import type { Limits, TableSettings } from '../table/settings.ts'
import { Mismatch, Unreadable } from '../table/unreadable.ts'
import { quote } from '../table/wording.ts'
import { RowKeyReader } from '../windows/row-keys.ts'

/** An RGB image of 512 × 512 pixels fits. */
export const MAXIMUM_COLUMNS = 2 ** 20

export function checkColumnCount(count: number): void {
  if (count > MAXIMUM_COLUMNS) throw new Unreadable(`it has more than ${MAXIMUM_COLUMNS} columns`)
}

/** Each element of a list repeats the list's name, so a small file can have very long names. */
const MAXIMUM_NAME_CHARACTERS = 2 ** 27

export function checkNameCharacters(count: number): void {
  if (count > MAXIMUM_NAME_CHARACTERS)
    throw new Unreadable(`its column names have more than ${MAXIMUM_NAME_CHARACTERS} characters in total`)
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
    const columns = settings.rename ? renamed(names, settings.rename) : names
    this.#keys = new RowKeyReader(settings)
    const keyColumns = this.#keys.columns
    const { places, missing, notes } = placesOf(namesOf(settings), columns)
    if (missing.length > 0)
      throw new Mismatch(
        `${absent(missing, settings)} not in the file, which has ${columns.length} columns${hintAtList(missing[0] ?? '', columns)}`,
      )
    this.#notes = notes
    this.roles = rolesOf(columns, { places, keyColumns }, settings)
    const { features, labels } = this.roles
    if (features.length === 0 && !settings.featureColumns)
      throw new Unreadable('every column is a label; expected features too')
    const rowBytes = (features.length + labels.length) * Float32Array.BYTES_PER_ELEMENT
    this.maximumRows = Math.min(maximumRows, Math.floor(maximumBytes / rowBytes))
    this.#featureColumns = settings.featureColumns ?? features.map(({ column }) => columns[column] ?? '')
  }

  /** The file columns to read. Labels and keys come first because they determine which rows are skipped. */
  get columns(): ReadonlySet<number> {
    const { features, labels, keys } = this.roles
    return (this.#columns ??= new Set([...labels, ...keys, ...features].map(({ column }) => column)))
  }

  rowsOf(rows: number, parts: Parts, checked: Pick<Rows, 'notes' | 'skipped'>): Rows {
    const table = { rows, featureColumns: this.#featureColumns, ...this.#keys.keys(rows), ...parts }
    return { ...table, ...checked, ...notesOf([...this.#notes, ...(checked.notes ?? [])]) }
  }
}

function hintAtList(name: string, columns: readonly string[]): string {
  if (!columns.includes(`${name}.0`)) return ''
  return `; ${quote(name)} has several values in each row: name each, as in ${quote(`${name}.0`)}, or save class numbers instead of one-hot labels`
}

export function tooManyRows({ maximumRows }: TypedLayout): Unreadable {
  return new Unreadable(`it has more than ${maximumRows} rows`)
}
