// Reads a JSON array of objects as a stream, by giving each element a line of its own.
import { UnreadableError } from '../../table/errors.ts'
import { withReport } from '../../table/report.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import type { Rows } from '../../table/table.ts'
import { JsonLinesReader } from './json-lines.ts'

const LINE_FEED = 0x0a
const SPACE = 0x20
const QUOTE = 0x22
const COMMA = 0x2c
const BACKSLASH = 0x5c
const OPEN_ARRAY = 0x5b
const CLOSE_ARRAY = 0x5d
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d
const SEPARATORS = [OPEN_ARRAY, COMMA, CLOSE_ARRAY]
const UNCLOSED = 'the JSON array is not closed, so the file may be incomplete'

export function looksLikeJsonArray(start: Buffer): boolean {
  return /^\s*(?:\[\s*){1,2}(?:\{\s*["}]|\]\s*$)/.test(start.toString('utf8', 0, 1024))
}

export class JsonArrayReader {
  readonly #lines: JsonLinesReader
  readonly #grows: boolean
  #last: number | undefined
  /** The arrays around the elements. Home Assistant nests one for each entity. */
  #arrays = 0
  /** The nesting within an element. */
  #depth = 0
  #elements = 0
  #place: 'outside' | 'string' | 'escape' = 'outside'

  constructor(settings: TableSettings, limits: Limits) {
    this.#lines = new JsonLinesReader(settings, limits, 'row')
    this.#grows = settings.grows === true
  }

  read(chunk: Buffer, total?: number): void {
    const lines = Buffer.allocUnsafe(chunk.length)
    for (let at = 0; at < chunk.length; at++)
      lines[at] =
        this.#place === 'outside'
          ? this.#translate(chunk[at] as number)
          : this.#readString(chunk[at] as number)
    this.#last = chunk.findLast((byte) => byte > SPACE) ?? this.#last
    this.#lines.read(lines, total)
  }

  async end(): Promise<Rows> {
    // An element that lacks a brace or a quote has swallowed all later ones, unless it is still being written.
    const isInElement = this.#depth !== 0 || this.#place !== 'outside'
    if (this.#arrays > 0 && (this.#last === CLOSE_ARRAY || (isInElement && !this.#grows)))
      throw this.#invalid()
    const notes = this.#arrays > 0 ? [UNCLOSED] : []
    return withReport(await this.#lines.end(), { notes, detected: [{ format: 'JSON array' }] })
  }

  #readString(byte: number): number {
    if (byte === LINE_FEED) throw this.#invalid()
    if (this.#place === 'escape') this.#place = 'string'
    else if (byte === BACKSLASH) this.#place = 'escape'
    else if (byte === QUOTE) this.#place = 'outside'
    return byte
  }

  #translate(byte: number): number {
    if (byte <= SPACE) return SPACE
    if (this.#depth === 0 && (this.#arrays === 0 || SEPARATORS.includes(byte))) return this.#separate(byte)
    this.#follow(byte)
    return byte
  }

  /** Several arrays may follow each other, and the first may follow a byte-order mark. */
  #separate(byte: number): number {
    if (byte === OPEN_ARRAY) this.#arrays += 1
    else if (this.#arrays === 0 && this.#elements > 0) throw this.#invalid()
    else if (byte === COMMA || (byte === CLOSE_ARRAY && --this.#arrays === 0)) {
      this.#elements += 1
      return LINE_FEED
    }
    return SPACE
  }

  #follow(byte: number): void {
    if (byte === QUOTE) this.#place = 'string'
    else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) this.#depth += 1
    else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) this.#depth -= 1
  }

  #invalid(): UnreadableError {
    return new UnreadableError(
      `it is not a valid JSON array from row ${this.#elements + 1} on; check it with jq`,
    )
  }
}
