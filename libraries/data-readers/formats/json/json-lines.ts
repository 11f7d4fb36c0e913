// Reads JSON lines. The columns are inferred from several initial lines, because any one line may omit a value. Later
// lines may add fields only if the model names its features. Every non-blank line is read or counted as skipped.
import { type SkipReason, type Skipped, countSkipped, sumSkipped } from '#federation/wire/reports/skipped.ts'

import { locateNames } from '../../table/arrays.ts'
import { type Note, noteAtLine, toNotesField } from '../../table/notes.ts'
import { matchColumns, renameColumns } from '../../table/match-columns.ts'
import { getBadRowLimit, type Unit } from '../../table/problems.ts'
import type { Rows } from '../../table/table.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { NoRowsError, UnreadableError } from '../../table/errors.ts'
import { NAME_COLUMNS, type Diagnosis } from '../../table/diagnosis.ts'
import { type Field, isContainer, getAtPath, getCellAtPath } from '../common/nested-fields.ts'
import { type PaddedField, PaddedLists } from '../common/padded-lists.ts'
import { checkFields, withAbsentFields } from './consistent-fields.ts'
import { JsonFields } from './json-fields.ts'
import { TypedRows } from '../common/typed-rows.ts'
import { parseLenientJson, type Reviver } from './parse.ts'

const LINE_FEED = 0x0a
const MAX_LINE_BYTES = 4 * 1024 * 1024
/** Lines sampled to infer the columns. */
const SAMPLE_LINES = 1000
/** A JavaScript number is exact up to 15 digits, but a SIM card id, for example, has 20 digits. */
const LONG_INTEGER = /[:,[]\s*-?\d{16}/
/** Minimum number of trailing status messages that triggers a note. */
const MIN_LAST_MESSAGES = 10

/** Stands for a line that is not an object, if bad rows are kept. */
const BROKEN = {}
const OTHER_SPELLING: Diagnosis = {
  what: 'spells the fields differently from the first lines',
  remedies: ['split the file into one file per part'],
}
const NO_OBJECT: Diagnosis = { what: 'is not a JSON object', remedies: ['write one object per line'] }
const OTHER_FIELDS: Diagnosis = {
  what: 'has fields that the first lines lack',
  remedies: [NAME_COLUMNS],
}

interface Line {
  readonly object: object
  readonly number: number
  /** Fraction of the file read so far, if known. */
  readonly share: number | undefined
}

interface Table {
  readonly known: JsonFields
  readonly columns: PaddedLists<Field>
  readonly rows: TypedRows
  readonly prepared: ReadonlySet<number>
}

/** A CSV column name may also start with a brace. In JSON, the brace is followed by a key, `}` or a line end. */
export function looksLikeJson(start: Buffer): boolean {
  return /^\uFEFF?[\s\0]*(?:\[\s*)?\{[ \t]*(?:["\0]|\}?[ \t]*(?:[\r\n]|$))/.test(
    start.toString('utf8', 0, 1024),
  )
}

export class JsonLinesReader {
  readonly #settings: TableSettings
  readonly #limits: Limits
  readonly #unit: Unit
  #characters = 0
  #total: number | undefined
  /** Chunks of the current incomplete line. */
  #rest: Buffer[] = []
  #lineCount = 0
  /** These lines are buffered until the columns are known. */
  #firstLines: Line[] = []
  /** Line numbers of invalid lines, buffered until the columns are known. */
  readonly #broken: number[] = []
  #table: Table | undefined
  /** Skipped lines that do not count toward the bad-row limit. */
  readonly #skipped: Skipped = {}
  /** The status messages since the last data row. */
  #lastMessages: { readonly line: number; count: number } | undefined
  /** At most one note of each kind, for the first affected line. */
  readonly #notes: { lateFields?: Note; zeros?: Note } = {}
  #uncovered: Note[] = []

  constructor(settings: TableSettings, limits: Limits, unit: Unit = 'line') {
    this.#unit = unit
    this.#settings = settings
    this.#limits = limits
  }

  /** @param total length of the whole text, if known */
  read(chunk: Buffer, total?: number): void {
    this.#total = total
    const end = chunk.lastIndexOf(LINE_FEED) + 1
    if (end > 0)
      this.#processLines(Buffer.concat([...this.#rest.splice(0), chunk.subarray(0, end)]).toString())
    // Copy the bytes, because the caller reuses the chunk.
    this.#rest.push(Buffer.from(chunk.subarray(end)))
    if (this.#rest.reduce((sum, part) => sum + part.length, 0) > MAX_LINE_BYTES)
      throw new UnreadableError(`it has a line of more than ${MAX_LINE_BYTES} bytes`)
  }

  async end(): Promise<Rows> {
    this.#lineCount += 1
    this.#processLine(
      Buffer.concat(this.#rest).toString(),
      this.#settings.grows ? 'unterminatedLine' : 'brokenLine',
    )
    const table = this.#table ?? this.#inferColumns()
    const rows = await table.rows.end()
    return {
      ...rows,
      ...table.columns.report,
      ...toNotesField([
        ...this.#uncovered,
        ...table.columns.notes,
        ...Object.values(this.#notes),
        ...this.#noteLastMessages(rows.rows),
        ...(rows.notes ?? []),
      ]),
      skipped: sumSkipped([rows.skipped, this.#skipped]),
    }
  }

  /** @param text ends with a line feed */
  #processLines(text: string): void {
    for (let start = 0; start < text.length; start++) {
      this.#lineCount += 1
      if (text.charCodeAt(start) === LINE_FEED) continue
      const end = text.indexOf('\n', start)
      this.#characters += end + 1 - start
      this.#processLine(text.slice(start, end))
      start = end
    }
  }

  /** @param cutReason the skip reason if the line is unterminated and not a complete object */
  #processLine(line: string, cutReason?: SkipReason): void {
    if (line.includes('\0')) this.#processDamaged(line)
    else if (this.#processObject(line)) return
    else if (this.#settings.keepsBadRows)
      this.#push({ object: BROKEN, number: this.#lineCount, share: undefined })
    else if (cutReason) countSkipped(this.#skipped, cutReason)
    else this.#skipBroken(this.#lineCount)
  }

  /** A power failure leaves NUL bytes, possibly with truncated lines before and after them. */
  #processDamaged(line: string): void {
    let isWhole = true
    for (const part of line.split(/\0+/)) if (!this.#processObject(part)) isWhole = false
    if (isWhole)
      this.#notes.zeros ??= noteAtLine(this.#lineCount, 'has zero bytes, which may have replaced whole lines')
    else countSkipped(this.#skipped, 'zeroBytes')
  }

  /** Returns false if the text is neither an object nor blank. */
  #processObject(text: string): boolean {
    // Also removes a byte-order mark.
    const json = text.trim()
    if (json === '') return true
    const object =
      json.startsWith('{') && json.endsWith('}') ? parseLenientJson(json, this.#getReviver(json)) : undefined
    if (!isContainer(object)) return false
    const share = this.#total === undefined ? undefined : Math.max(1, this.#characters) / this.#total
    this.#push({ object, number: this.#lineCount, share })
    return true
  }

  #push(given: Line): void {
    for (const line of this.#settings.toRows?.(given.object).map((object) => ({ ...given, object })) ?? [
      given,
    ])
      if (this.#table) this.#add(this.#table, line)
      else if (this.#firstLines.push(line) === SAMPLE_LINES) this.#inferColumns()
  }

  #getReviver(json: string): Reviver | undefined {
    const { groupBy, keepsBadRows } = this.#settings
    return (groupBy ?? keepsBadRows) && LONG_INTEGER.test(json) ? keepLongIntegers : undefined
  }

  #inferColumns(): Table {
    if (this.#firstLines.every(({ object }) => object === BROKEN)) throw this.#noObjectsError()
    const known = findColumns(
      this.#firstLines.map(({ object }) => object),
      this.#settings,
    )
    const columns = new PaddedLists(withAbsentFields(known, this.#settings), this.#settings, this.#unit)
    for (const path of columns.paths) known.allowAnyLength(path)
    const names = columns.fields.map(({ name }) => name)
    const rows = new TypedRows(names, this.#settings, { ...this.#limits, unit: this.#unit })
    this.#table = { known, columns, rows, prepared: rows.preparedColumns }
    if (this.#settings.protectedUnit)
      this.#uncovered = checkFields(this.#firstLines, this.#table, this.#settings)
    for (const number of this.#broken) this.#skipBroken(number)
    for (const line of this.#firstLines) this.#add(this.#table, line)
    this.#firstLines = []
    return this.#table
  }

  #noObjectsError(): UnreadableError {
    const message =
      "it has no JSON objects; write an array of them or one per line, as jq -c '.data[]' does for a field data"
    const isCutObject = this.#lineCount === 1 && Buffer.concat(this.#rest).toString().trim().startsWith('{')
    return isCutObject || this.#unit === 'row' || this.#settings.protectedUnit
      ? new NoRowsError(message, this.#skipped)
      : new UnreadableError(message)
  }

  #add(table: Table, { object, number, share }: Line): void {
    const { known, columns, rows } = table
    const getStored = (column: number): unknown => {
      const field = columns.fields[column] as PaddedField
      return getAtPath(object, (field.padded ?? field).path)
    }
    const getCell = (column: number): unknown => {
      const { path, padded } = columns.fields[column] as PaddedField
      const cell = padded ? padded.read(getStored(column), number) : getCellAtPath(object, path)
      // As in a sensor's message, null is a bad reading, and an absent field is no reading.
      return cell === null && table.prepared.has(column) ? 'null' : cell
    }
    if (object === BROKEN) rows.cells.keepBrokenLine(NO_OBJECT, number)
    if (!this.#settings.keepsBadRows && !rows.hasValues(getStored)) {
      this.#skipMessage(object, number, table)
      return
    }
    this.#lastMessages = undefined
    if (!rows.add(getCell, number, share) || this.#notes.lateFields || known.covers(object)) return
    if (!this.#settings.featureColumns) rows.cells.addError(OTHER_FIELDS, number)
    else
      this.#notes.lateFields = noteAtLine(
        number,
        `has more fields or longer lists than the first ${SAMPLE_LINES} lines; these values are not read`,
      )
  }

  #skipMessage(object: object, line: number, { columns, rows }: Table): void {
    const { names } = new JsonFields([object])
    const getName = (column: number): string => columns.fields[column]?.name ?? ''
    if (
      names.length >= rows.valueColumns.length &&
      matchColumns(rows.valueColumns.map(getName), names).missing.length === 0
    ) {
      rows.cells.skipBrokenLine(OTHER_SPELLING, line)
      return
    }
    countSkipped(this.#skipped, 'otherMessage')
    this.#lastMessages ??= { line, count: 0 }
    this.#lastMessages.count += 1
  }

  /** If a firmware update renames the fields, all later readings look like status messages. */
  #noteLastMessages(rows: number): Note[] {
    const { line, count = 0 } = this.#lastMessages ?? {}
    if (count < MIN_LAST_MESSAGES || count <= getBadRowLimit(rows + count, rows)) return []
    const pattern = "no line has the model's fields; check whether they were renamed"
    return [{ text: `from line ${line} on, ${pattern}`, pattern }]
  }

  #skipBroken(line: number): void {
    if (this.#table) this.#table.rows.cells.skipBrokenLine(NO_OBJECT, line)
    else if (this.#broken.push(line) > SAMPLE_LINES) this.#inferColumns()
  }
}

/** If the model names no features, only labeled lines define columns. Status messages then add no columns. */
function findColumns(objects: readonly object[], settings: TableSettings): JsonFields {
  const all = new JsonFields(objects)
  if (settings.featureColumns || settings.labelColumns.length === 0) return all
  const { positions, missing } = locateNames(
    settings.labelColumns,
    renameColumns(all.names, settings.rename),
    settings.rename,
  )
  if (missing.length > 0) return all
  const paths = positions.map((place) => all.fields[place]?.path ?? [])
  const labeled = objects.filter((object) => paths.some((path) => getAtPath(object, path) !== undefined))
  return labeled.length === objects.length ? all : new JsonFields(labeled)
}

function keepLongIntegers(_key: string, value: unknown, { source = '' } = {}): unknown {
  return /^-?\d{16,64}$/.test(source) ? BigInt(source) : value
}
