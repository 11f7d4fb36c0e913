// Reads JSON lines: an object a line, whose fields are the columns. Which there are is seen in the first lines, as any of them may lack a
// value. Where nobody names features, lines cannot bring others later.
import type { Rows } from '../table/rows.ts'
import { Unreadable } from '../table/unreadable.ts'
import { COLUMNS, type Trouble } from '../table/wording.ts'
import { type Field, countValues, fieldsOf, isGroup, valueAt } from './fields.ts'
import type { Limits } from '../table/together.ts'
import type { TableSettings } from '../table/settings.ts'
import { TypedRows } from './typed-rows.ts'

const LINE_FEED = 0x0a
const MAXIMUM_LINE_BYTES = 4 * 1024 * 1024
/** In which all columns have a value once. */
const FIRST_LINES = 1000
/** Python writes these words, which JSON does not have. They may stand in texts, too. */
const WORDS = /"(?:[^"\\]|\\.)*"|NaN|Infinity/g

const NO_OBJECT: Trouble = { what: 'is not a JSON object', remedies: ['write one object in each line'] }
const OTHER_FIELDS: Trouble = {
  what: 'has other fields than the first lines',
  remedies: [COLUMNS],
}

interface Line {
  readonly fields: object
  readonly number: number
  /** How much of the file has been read, if that is known. */
  readonly share: number | undefined
}

/** A column name may begin with a brace, too. In JSON the brace is followed by a key, or by the end of the object or line. */
export function looksLikeJson(start: Buffer): boolean {
  return /^\uFEFF?[\s\0]*(?:\[\s*)?\{[ \t]*(?:["\0]|\}?[ \t]*(?:[\r\n]|$))/.test(
    start.toString('utf8', 0, 1024),
  )
}

export class JsonLinesReader {
  readonly #settings: TableSettings
  readonly #limits: Limits
  #bytes = 0
  #total: number | undefined
  /** A line whose end is not here yet. */
  #rest: Buffer = Buffer.alloc(0)
  #lines = 0
  /** Until the columns are known. */
  #first: Line[] = []
  /** Lines that are no objects. */
  #broken: number[] = []
  #fields: readonly Field[] = []
  #rows: TypedRows | undefined

  constructor(settings: TableSettings, limits: Limits) {
    this.#settings = settings
    this.#limits = limits
  }

  /** @param total how long the whole text is, if that is known */
  read(chunk: Buffer, total?: number): void {
    this.#total = total
    this.#bytes += chunk.length
    const bytes = Buffer.concat([this.#rest, chunk])
    const end = bytes.lastIndexOf(LINE_FEED) + 1
    this.#rest = bytes.subarray(end)
    if (this.#rest.length > MAXIMUM_LINE_BYTES)
      throw new Unreadable(`it has a line of more than ${MAXIMUM_LINE_BYTES} bytes`)
    if (end === 0) return
    for (const line of bytes.toString('utf8', 0, end - 1).split('\n')) this.#take(line, false)
  }

  async end(): Promise<Rows> {
    this.#take(this.#rest.toString(), true)
    return await (this.#rows ?? this.#begin()).end()
  }

  /** @param isCut whether the line has no end: it may still be written */
  #take(line: string, isCut: boolean): void {
    this.#lines += 1
    // A power cut leaves bytes of 0 behind, and what broke off before them.
    const parts = line.includes('\0') ? line.split(/\0+/) : [line]
    for (const [at, part] of parts.entries()) this.#takePart(part, isCut || at < parts.length - 1)
  }

  #takePart(text: string, isCut: boolean): void {
    const line = text.replace(/^\uFEFF/, '').trim()
    if (line === '') return
    const value = parse(line)
    if (isGroup(value) && !Array.isArray(value)) {
      const share = this.#total === undefined ? undefined : this.#bytes / this.#total
      this.#takeFields({ fields: value, number: this.#lines, share })
    } else if (!isCut) this.#refuse(this.#lines)
  }

  #takeFields(line: Line): void {
    if (this.#rows) this.#add(this.#rows, line)
    else if (this.#first.push(line) === FIRST_LINES) this.#begin()
  }

  #begin(): TypedRows {
    if (this.#first.length === 0)
      throw new Unreadable("it has no JSON objects; write each in a line of its own, as jq -c '.[]' does")
    const fields = new Map<string, Field>()
    for (const line of this.#first) for (const field of fieldsOf(line.fields)) fields.set(field.name, field)
    this.#fields = [...fields.values()]
    const rows = new TypedRows([...fields.keys()], this.#settings, { ...this.#limits, unit: 'line' })
    this.#rows = rows
    for (const number of this.#broken) this.#refuse(number)
    for (const line of this.#first) this.#add(rows, line)
    this.#first = []
    return rows
  }

  #add(rows: TypedRows, { fields, number, share }: Line): void {
    if (!this.#settings.featureColumns && countValues(fields) > this.#fields.length)
      rows.cells.complain(OTHER_FIELDS, number)
    rows.add((column) => valueAt(fields, this.#fields[column]?.path ?? []), number, share)
  }

  #refuse(line: number): void {
    if (this.#rows) this.#rows.cells.complain(NO_OBJECT, line)
    else if (this.#broken.push(line) > FIRST_LINES) this.#begin()
  }
}

/** Undefined where it is no JSON. */
function parse(text: string): unknown {
  return parsed(text) ?? (/NaN|Infinity/.test(text) ? parsed(text.replaceAll(WORDS, asJson)) : undefined)
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return undefined
  }
}

function asJson(word: string): string {
  if (word === 'NaN') return 'null'
  return word === 'Infinity' ? '1e999' : word
}
