// The CSV reader. It splits bytes into lines and passes them to the header search, then to the row reader. Lines end at
// LF, CRLF or CR. The end of the file or NUL bytes (left by a power failure) can truncate a line. Every non-blank line
// becomes the header, a row or a skipped line.
import { type Skipped, countSkipped } from '#federation/wire/reports/skipped.ts'

import { RowKeyReader } from '../../table/row-keys.ts'
import { type HeaderMatch, HeaderSearch } from './header.ts'
import { noteAtLine, toNotesField } from '../../table/notes.ts'
import { CsvRowReader } from './row-reader.ts'
import type { Rows } from '../../table/table.ts'
import type { TableSettings } from '../../table/settings.ts'
import { type Line, LineJoiner } from './line-joiner.ts'
import { UnreadableError } from '../../table/errors.ts'
import type { Diagnosis } from '../../table/diagnosis.ts'

const NUL = 0x00
const TAB = 0x09
const LINE_FEED = 0x0a
const CARRIAGE_RETURN = 0x0d
const SPACE = 0x20
const MAX_LINE_BYTES = 4 * 1024 * 1024
/** Allows two empty lines per row of the largest allowed file. A small compressed file could contain billions. */
const MAX_EMPTY_LINES = 100_000_000
const WINDOWS = new TextDecoder('windows-1252')
const ZEROS: Diagnosis = { what: 'has zero bytes between its cells', remedies: ['expected text'] }

/** Options for retrying a file that failed to parse. */
export interface Leniency {
  /** Treat NUL as an ordinary character. */
  readonly allowsZeros?: boolean
  /** See short-rows.ts. */
  readonly allowsShortRows?: boolean
}

export class CsvReader {
  readonly #settings: TableSettings
  readonly #maximumRows: number
  readonly #search: HeaderSearch
  readonly #keys: RowKeyReader
  readonly #breaksAtZeros: boolean
  readonly #allowsShortRows: boolean
  #rows: CsvRowReader | undefined
  #total: number | undefined
  readonly #skipLines: ReadonlySet<number>
  readonly #lastSkipped: number
  readonly #joiner = new LineJoiner(
    (line) => this.#dispatchLine(line),
    () => this.#rows,
  )
  readonly #skipped: Skipped = {}
  #lineCount = 0
  #emptyLines = 0
  /** The first line that is not valid UTF-8. */
  #windowsLine: number | undefined
  /** The runs of NUL bytes in the current line, and whether the last run may continue in the next chunk. */
  #zeros: { runs: number; isOpen: boolean; readonly place: NonNullable<Line['afterZeros']> } | undefined
  /** The first `#rest` bytes of this buffer contain the current incomplete line. */
  #buffer: Buffer = Buffer.alloc(0)
  #rest = 0

  constructor(
    settings: TableSettings,
    maximumRows: number,
    { allowsZeros = false, allowsShortRows = false }: Leniency = {},
  ) {
    this.#breaksAtZeros = !allowsZeros
    this.#allowsShortRows = allowsShortRows || settings.protectedUnit !== undefined
    this.#settings = settings
    this.#maximumRows = maximumRows
    this.#keys = new RowKeyReader(settings)
    this.#search = new HeaderSearch(settings)
    const { skipLines = [] } = settings.csv ?? {}
    this.#skipLines = new Set(skipLines)
    this.#lastSkipped = Math.max(0, ...skipLines)
  }

  /** @param total length of the whole text, if known */
  read(chunk: Buffer, total?: number): void {
    this.#total = total
    const bytes = this.#append(chunk)
    // Hold back a trailing CR, because the next chunk may start with its LF.
    const ends = [
      bytes.lastIndexOf(LINE_FEED),
      this.#breaksAtZeros ? bytes.lastIndexOf(NUL) : -1,
      bytes.lastIndexOf(CARRIAGE_RETURN, -2),
    ]
    const end = Math.max(...ends) + 1
    this.#readLines(bytes, end)
    this.#rest = bytes.length - end
    checkLength(this.#rest)
    this.#buffer.copyWithin(0, end, bytes.length)
  }

  async end(): Promise<Rows> {
    const rest = this.#buffer.subarray(0, this.#rest)
    const hasEnd = rest.at(-1) === CARRIAGE_RETURN
    this.#processLine(hasEnd ? rest.subarray(0, -1) : rest, !hasEnd)
    this.#joiner.end()
    const {
      notes = [],
      detected = [],
      ...rows
    } = await (this.#rows ?? this.#startRows(this.#search.end())).end()
    if (this.#windowsLine === undefined) return { ...rows, ...toNotesField(notes), detected }
    const guess = noteAtLine(
      this.#windowsLine,
      "is not UTF-8, and is read as Windows-1252; set the data set's csv.encoding if it is not",
    )
    return {
      ...rows,
      ...toNotesField([guess, ...notes]),
      detected: detected.map((file) => ({ ...file, encoding: 'Windows-1252' })),
    }
  }

  /** Appends the chunk to the incomplete line in a reused buffer. */
  #append(chunk: Buffer): Buffer {
    const length = this.#rest + chunk.length
    if (this.#buffer.length < length) {
      const larger = Buffer.allocUnsafeSlow(length * 2)
      larger.set(this.#buffer.subarray(0, this.#rest))
      this.#buffer = larger
    }
    this.#buffer.set(chunk, this.#rest)
    return this.#buffer.subarray(0, length)
  }

  #readLines(bytes: Buffer, end: number): void {
    let at = 0
    while (at < end) {
      const next = this.#lineCount + 1
      const mayScan = next > this.#lastSkipped && !this.#joiner.isOpen && !this.#zeros
      const plain = mayScan ? this.#rows?.scan(bytes, at, end, next) : undefined
      if (plain) {
        at = plain.at
        this.#lineCount += plain.rows
      }
      const filled = this.#zeros ? at : this.#skipEmptyLines(bytes, at, end)
      at = filled > at || at === end ? filled : this.#readLine(bytes, at)
    }
  }

  /** Returns the offset of the first line that contains anything other than spaces and tabs. */
  #skipEmptyLines(bytes: Buffer, start: number, end: number): number {
    let next = start
    let lines = 0
    for (let at = start; at < end; at++) {
      const byte = bytes[at]
      if (byte === LINE_FEED || (byte === CARRIAGE_RETURN && bytes[at + 1] !== LINE_FEED)) {
        lines += 1
        next = at + 1
      } else if (byte !== SPACE && byte !== TAB && byte !== CARRIAGE_RETURN) break
    }
    this.#lineCount += lines
    this.#emptyLines += lines
    if (this.#emptyLines > MAX_EMPTY_LINES)
      throw new UnreadableError(`it has more than ${MAX_EMPTY_LINES} empty lines; remove them`)
    return next
  }

  /** Returns the offset of the next line. */
  #readLine(bytes: Buffer, start: number): number {
    let end = start
    while (!isEnd(bytes[end], this.#breaksAtZeros)) end += 1
    checkLength(end - start)
    // NUL bytes truncated the line, possibly in the middle of a number.
    if (bytes[end] === NUL) return this.#skipZeros(bytes, end, end > start)
    this.#processLine(bytes.subarray(start, end), false)
    this.#lineCount += 1
    return end + (bytes[end] === CARRIAGE_RETURN && bytes[end + 1] === LINE_FEED ? 2 : 1)
  }

  #skipZeros(bytes: Buffer, start: number, isAfterText: boolean): number {
    let end = start
    while (bytes[end] === NUL) end += 1
    this.#zeros ??= { runs: 0, isOpen: false, place: isAfterText ? 'cutting' : 'alone' }
    if (isAfterText || !this.#zeros.isOpen) this.#zeros.runs += 1
    this.#zeros.isOpen = end === bytes.length
    return end
  }

  #processLine(bytes: Buffer, isUnterminated: boolean): void {
    const line = this.#lineCount + 1
    const zeros = this.#zeros
    this.#zeros = undefined
    if (zeros && zeros.runs > 1) {
      this.#skipCorruptLine(line)
      return
    }
    if (zeros) countSkipped(this.#skipped, 'zeroBytes')
    const text = this.#decode(bytes, line)
    if (text.trim() === '') return
    if (this.#skipLines.has(line)) countSkipped(this.#skipped, 'listedLine')
    else if (this.#isComment(text)) countSkipped(this.#skipped, 'comment')
    else this.#pushLine({ text, line, isUnterminated, ...(zeros && { afterZeros: zeros.place }) })
  }

  /** Until the delimiter is known, the joiner cannot tell whether an open quote has swallowed rows. */
  #pushLine(line: Line): void {
    if (this.#joinsLater && !this.#rows) this.#dispatchLine(line)
    else this.#joiner.push(line)
  }

  get #joinsLater(): boolean {
    return this.#settings.protectedUnit !== undefined && this.#settings.csv?.header !== undefined
  }

  /** Several NUL runs in one line indicate two power failures or a binary file. */
  #skipCorruptLine(line: number): void {
    if (!this.#rows)
      throw new UnreadableError([`line ${line} ${ZEROS.what}`, ...ZEROS.remedies].join('; '), [{ line }])
    this.#rows.skipBrokenLine(ZEROS, line)
  }

  /** Strips a byte-order mark. Decodes invalid UTF-8 as Windows-1252; both encodings have the same digits. */
  #decode(bytes: Buffer, line: number): string {
    const text = bytes.toString('utf8')
    if (!text.includes('\uFFFD')) return text.replace(/^\uFEFF/, '')
    this.#windowsLine ??= line
    return WINDOWS.decode(bytes)
  }

  #dispatchLine(line: Line): void {
    if (this.#rows) {
      this.#rows.push(line)
      return
    }
    const found = this.#search.push(line)
    if (found) this.#startRows(found)
  }

  #isComment(text: string): boolean {
    const { comment } = this.#settings.csv ?? {}
    return comment !== undefined && text.startsWith(comment)
  }

  #startRows({ header, above, below }: HeaderMatch): CsvRowReader {
    this.#settings.onHeader?.(header.columns, header.line)
    countSkipped(this.#skipped, 'preamble', above)
    const rows = new CsvRowReader(header, this.#settings, {
      maximumRows: this.#maximumRows,
      bytes: this.#total,
      keys: this.#keys,
      skipped: this.#skipped,
      allowsShortRows: this.#allowsShortRows,
    })
    this.#rows = rows
    for (const line of below) (this.#joinsLater ? this.#joiner : rows).push(line)
    return rows
  }
}

function isEnd(byte: number | undefined, breaksAtZeros: boolean): boolean {
  return byte === LINE_FEED || byte === CARRIAGE_RETURN || (byte === NUL && breaksAtZeros)
}

function checkLength(bytes: number): void {
  if (bytes > MAX_LINE_BYTES) throw new UnreadableError(`it has a line of more than ${MAX_LINE_BYTES} bytes`)
}
