// Which columns of a file with names and types mean what to the model.
import { type Roles, rolesOf } from '../table/columns.ts'
import { Mismatch } from '../table/header.ts'
import type { Parts } from '../table/matrix.ts'
import { absent, namesOf, placesOf, renamed } from '../table/places.ts'
import type { Rows } from '../table/rows.ts'
import type { Limits } from '../table/together.ts'
import type { TableSettings } from '../table/settings.ts'
import { Unreadable } from '../table/unreadable.ts'
import { RowKeyReader } from '../windows/row-keys.ts'

export class TypedLayout {
  readonly roles: Roles
  readonly #featureColumns: readonly string[]
  readonly #keys: RowKeyReader
  readonly maximumRows: number

  /** @param names of the columns, in the order of the file */
  constructor(names: readonly string[], settings: TableSettings, { maximumBytes, maximumRows }: Limits) {
    const columns = renamed(names, settings.rename)
    this.#keys = new RowKeyReader(settings)
    const keyColumns = this.#keys.columns
    const { places, missing } = placesOf(namesOf(settings), columns)
    if (missing.length > 0)
      throw new Mismatch(`${absent(missing, settings)} not in the file, which has ${columns.length} columns`)
    this.roles = rolesOf(columns, { places, keyColumns }, settings)
    const { features, labels } = this.roles
    if (features.length === 0 && !settings.featureColumns)
      throw new Unreadable('every column is a label; expected features too')
    const rowBytes = (features.length + labels.length) * Float32Array.BYTES_PER_ELEMENT
    this.maximumRows = Math.min(maximumRows, Math.floor(maximumBytes / rowBytes))
    this.#featureColumns = settings.featureColumns ?? features.map(({ column }) => columns[column] ?? '')
  }

  /** What is read of the file. */
  get columns(): ReadonlySet<number> {
    const { features, labels, keys } = this.roles
    return new Set([...features, ...labels, ...keys].map(({ column }) => column))
  }

  rowsOf(rows: number, parts: Parts): Rows {
    return { rows, featureColumns: this.#featureColumns, ...this.#keys.keys(rows), ...parts }
  }
}

export function tooManyRows({ maximumRows }: TypedLayout): Unreadable {
  return new Unreadable(`it has more than ${maximumRows} rows`)
}
