// Converts a typed cell to the number that the same value would yield in a CSV file.
import { CellReader } from '../../table/cell-reader.ts'
import { type KeyRole, type ColumnRole, isLookedUp } from '../../table/columns.ts'
import type { Unit } from '../../table/problems.ts'
import type { TableSettings } from '../../table/settings.ts'
import { MismatchError } from '../../table/errors.ts'
import { type Diagnosis, SHORT_LIST } from '../../table/diagnosis.ts'
import { IGNORED_CLASS } from '../../table/classes.ts'
import { PAST_END } from './nested-fields.ts'
import { Filler } from './padded-lists.ts'

const MAX_FLOAT32 = (2 - 2 ** -23) * 2 ** 127
/** Values below this magnitude need no float32 precision check. */
const LARGE = 1000
/** The precision check samples the first 1000 rows, then 16 consecutive rows of every 1024. */
const SAMPLED = { first: 1000, period: 1024, rows: 16 }

const NOT_ONE_VALUE: Diagnosis = {
  what: 'holds a list, an object or bytes',
  remedies: ['name nested numbers by their path, such as payload.temperature'],
}
const AS_NUMBERS = 'store numbers with a numeric type, not as strings'

/** Maximum number of buffered invalid cells. Such a cell is buffered until its row has been read completely. */
const MAX_PENDING = 100_000

/** The line or row numbers of skipped rows. */
interface SkippedRows {
  has(place: number): boolean
  add(place: number): unknown
}

interface InvalidCell {
  readonly cell: unknown
  readonly role: ColumnRole
  readonly place: number
}

export class TypedCells {
  readonly #cells: CellReader
  readonly #skipped: SkippedRows
  readonly #toRow: (place: number) => number
  /** Each of these invalid cells makes the file invalid, unless another cell causes its row to be skipped. */
  readonly #pending: InvalidCell[] = []
  /** Sensor readings may have missing values; sample building handles them later. */
  readonly #isCollected: boolean
  readonly #neverFails: boolean
  /** Number of collected labels that are present but match no class. */
  #unknownLabels = 0
  /** Pads the lists of labels. */
  readonly #ignoredLabel: number | undefined

  /** @param toRow finds a line's or row's index in the table if no row is skipped */
  constructor(
    settings: TableSettings,
    unit: Unit,
    skipped: SkippedRows,
    toRow = (place: number) => place - 1,
  ) {
    this.#toRow = toRow
    this.#skipped = skipped
    const [ignored] = settings.ignoredLabels ?? []
    this.#ignoredLabel = ignored !== undefined && settings.labelClasses ? IGNORED_CLASS : ignored
    this.#isCollected = settings.collected === true
    this.#neverFails = settings.protectedUnit !== undefined
    this.#cells = new CellReader(settings, unit)
  }

  /** Only with `keepsBadRows`. */
  get badRows(): CellReader['badRows'] {
    return this.#cells.badRows
  }

  /** Callers may skip `toNumber` for values below this magnitude, because it would return them unchanged. */
  getFastPathLimit(isFloat32: boolean): number {
    if (this.#cells.form.missing.numbers.length > 0) return 0
    return isFloat32 ? Infinity : LARGE
  }

  /** Returns NaN for a missing or invalid cell. Invalid cells are reported by `check`. */
  toNumber(cell: unknown, role: ColumnRole, place: number): number {
    if ((typeof cell === 'number' || typeof cell === 'bigint') && !isLookedUp(role)) {
      const value = Number(cell)
      this.#samplePrecision(value, role, place)
      if (Math.abs(value) <= MAX_FLOAT32 && !this.#isMissing(value)) return value
    }
    return cell instanceof Filler ? this.#fill(cell, role, place) : this.#parse(cell, role, place)
  }

  #fill({ value }: Filler, role: ColumnRole, place: number): number {
    return role.isLabel ? (this.#ignoredLabel ?? this.#parse(PAST_END, role, place)) : value
  }

  #parse(cell: unknown, role: ColumnRole, place: number): number {
    const text = toText(cell)
    const reading = text === undefined ? undefined : this.#cells.read(text, role)
    if (!reading) this.#reject(cell, role, place)
    else this.#cells.record(reading, place, role)
    return reading?.value ?? NaN
  }

  isUnknownText(cell: unknown, role: ColumnRole): boolean {
    return typeof cell === 'string' && !this.#cells.read(cell, role) && !this.#cells.skipReason(cell, role)
  }

  storeKey(
    cell: unknown,
    role: KeyRole,
    { row, place }: { readonly row: number; readonly place: number },
  ): void {
    const text = toText(cell) ?? role.key.nonScalar
    if (text === undefined || !role.key.put(row, text)) this.#reject(cell, role, place)
  }

  /** Records a fatal problem with a whole line or row. */
  addError(diagnosis: Diagnosis, place: number): void {
    this.#cells.addError(diagnosis, place)
    this.#cells.endLine(place)
  }

  skipBrokenLine(diagnosis: Diagnosis, place: number): void {
    this.#cells.skipBrokenLine(diagnosis, place)
  }

  /** Call it before the line is added as a row. */
  keepBrokenLine({ what }: Diagnosis, place: number): void {
    this.#cells.badRows?.addLine(this.#toRow(place), what)
  }

  /** Reports invalid cells, except in skipped rows. Call it after reading the rows' labels and keys. */
  reportInvalidCells(): void {
    if (this.#pending.length === 0) return
    for (const { cell, role, place } of this.#pending.splice(0)) {
      if (this.#skipped.has(place)) continue
      const text = toText(cell)
      if (text === undefined) this.#cells.addError(NOT_ONE_VALUE, place, role)
      else if (cell === PAST_END) this.#cells.addError(SHORT_LIST, place, role)
      else this.#cells.addCellError(text, role, place)
      this.#cells.endLine(place)
    }
  }

  /** Throws on a fatal problem, else returns notes and skip counts. `rows` excludes skipped rows. */
  check(rows: number): ReturnType<CellReader['check']> {
    this.reportInvalidCells()
    return this.#cells.check('usual', AS_NUMBERS, rows)
  }

  checkLabels(labels: Float32Array): void {
    if (this.#unknownLabels > 0 && labels.every(Number.isNaN))
      throw new MismatchError(
        `none of its ${this.#unknownLabels} labels is a class declared in the EdgeModel's outputs`,
      )
  }

  /** Precision loss affects a whole column, so a sample of rows is enough. */
  #samplePrecision(value: number, role: ColumnRole, place: number): void {
    if (Math.abs(value) < LARGE || (place > SAMPLED.first && place % SAMPLED.period >= SAMPLED.rows)) return
    this.#cells.precision.record(role, place, value)
  }

  #isMissing(value: number): boolean {
    const { numbers } = this.#cells.form.missing
    return numbers.length > 0 && numbers.includes(Math.fround(value))
  }

  #reject(cell: unknown, role: ColumnRole, place: number): void {
    const text = toText(cell)
    if (this.#isCollected) {
      if (role.isLabel && text !== '') this.#unknownLabels += 1
      return
    }
    if (this.#cells.badRows) this.#cells.keepBadCell(text ?? '[…]', role, this.#toRow(place))
    else if (!this.#skipped.has(place)) this.#skipOrFail(cell, role, place)
  }

  #skipOrFail(cell: unknown, role: ColumnRole, place: number): void {
    const scalar = toText(cell)
    const text = scalar ?? (this.#neverFails ? '[…]' : undefined)
    const diagnosis = cell === PAST_END ? SHORT_LIST : scalar === undefined ? NOT_ONE_VALUE : undefined
    if (text !== undefined && this.#cells.skipRow(text, role, place, diagnosis)) this.#skipped.add(place)
    else if (this.#pending.push({ cell, role, place }) === MAX_PENDING) this.reportInvalidCells()
  }
}

/** Formats the cell as in a CSV file. Returns undefined if it is not a scalar. */
function toText(cell: unknown): string | undefined {
  if (typeof cell === 'string') return cell
  if (cell === null || cell === undefined || cell === PAST_END) return ''
  if (typeof cell === 'number' || typeof cell === 'bigint' || typeof cell === 'boolean') return String(cell)
  if (!(cell instanceof Date)) return undefined
  return Number.isNaN(cell.getTime()) ? '' : cell.toISOString()
}
