// Maps the named columns of a typed file to features, labels and keys, and enforces the column limits.
import { type Arrays, expandArrays, findArrays } from '../../table/arrays.ts'
import { type Roles, assignRoles } from '../../table/columns.ts'
import type { Parts } from '../../table/matrix.ts'
import { type Note, toNotesField } from '../../table/notes.ts'
import { describeMissing, listNamedColumns, matchColumns, renameColumns } from '../../table/match-columns.ts'
import type { Rows } from '../../table/table.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { MismatchError, UnreadableError } from '../../table/errors.ts'
import { type KeyColumn, RowKeyReader } from '../../table/row-keys.ts'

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
  /** The first file column of each array that is named as a whole. */
  readonly arrayStarts: ReadonlySet<number | undefined>
  readonly #arrays: Arrays | undefined
  readonly #featureColumns: readonly string[]
  readonly #keys: RowKeyReader
  readonly maximumRows: number
  readonly #notes: readonly Note[]
  #columns: ReadonlySet<number> | undefined

  /** @param names column names in file order */
  constructor(names: readonly string[], settings: TableSettings, { maximumBytes, maximumRows }: Limits) {
    settings.onColumns?.(names)
    const columns = settings.rename ? renameColumns(names, settings.rename) : names
    this.#keys = new RowKeyReader(settings)
    const keyColumns = this.#keys.columns
    const { positions, arrays, notes } = findNamedColumns(columns, settings, keyColumns)
    this.#notes = notes
    this.#arrays =
      arrays.size > 0 ? new Map([...arrays].map(([name, { names }]) => [name, names])) : undefined
    this.arrayStarts = new Set([...arrays.values()].map((array) => array.positions[0]))
    this.roles = assignRoles(columns, { places: positions, keyColumns, arrays }, settings)
    const { features, labels } = this.roles
    if (features.length === 0 && !settings.featureColumns)
      throw new UnreadableError('every column is a label; expected features too')
    const rowBytes = (features.length + labels.length) * Float32Array.BYTES_PER_ELEMENT
    this.maximumRows = Math.min(maximumRows, Math.floor(maximumBytes / rowBytes))
    this.#featureColumns = settings.featureColumns
      ? expandArrays(settings.featureColumns, this.#arrays)
      : features.map(({ column }) => columns[column] ?? '')
  }

  /** The file columns to read. Labels and keys come first because they determine which rows are skipped. */
  get columns(): ReadonlySet<number> {
    const { features, labels, keys } = this.roles
    return (this.#columns ??= new Set([...labels, ...keys, ...features].map(({ column }) => column)))
  }

  toRows(rows: number, parts: Parts, checked: Pick<Rows, 'notes' | 'skipped'>): Rows {
    const table = { rows, featureColumns: this.#featureColumns, ...this.#keys.keys(rows), ...parts }
    return {
      ...table,
      ...(this.#arrays && { arrays: this.#arrays }),
      ...checked,
      ...toNotesField([...this.#notes, ...(checked.notes ?? [])]),
    }
  }
}

/** Throws if a name is neither a column nor an array. A time or group cannot be an array. */
function findNamedColumns(columns: readonly string[], settings: TableSettings, keys: readonly KeyColumn[]) {
  const { positions, missing, notes } = matchColumns(listNamedColumns(settings), columns)
  const values = missing.filter((name) => !keys.some((key) => key.name === name))
  const found = findArrays(values, columns, settings.rename)
  const absent = missing.filter((name) => !found.arrays.has(name))
  if (absent.length > 0)
    throw new MismatchError(
      `${describeMissing(absent, settings)} not in the file, which has ${columns.length} columns`,
      [{ absent: { names: absent, listColumns: () => columns } }],
    )
  return { positions, arrays: found.arrays, notes: [...notes, ...found.notes] }
}

export function tooManyRows({ maximumRows }: TypedLayout): UnreadableError {
  return new UnreadableError(`it has more than ${maximumRows} rows`)
}
