// The CSV fast path: parses rows of simple values directly from bytes. It stops at any other line, which row-reader.ts
// parses as text (the slow path). Both paths yield identical values.
import { classifyMarkUse } from '../../table/decimal-marks.ts'
import type { MatrixBlock } from '../../table/matrix.ts'
import { isMissing } from '../../table/missing.ts'
import { POWERS, scaleMantissa } from './float32.ts'
import type { ScannerConfig } from './scanner-config.ts'
import { mayBeTotal } from './totals-prefix.ts'

const PLUS = 0x2b
const MINUS = 0x2d
const ZERO = 0x30
const LINE_FEED = 0x0a
const CARRIAGE_RETURN = 0x0d
const SPACE = 0x20
const QUOTE = 0x22
const TAB = 0x09
const SMALL_E = 0x65
const CAPITAL_E = 0x45

/** Placeholder for a missing value until scanned-rows.ts replaces it. Parsed numbers are never infinite. */
export const MISSING = Infinity
/** All decimal mark flags, for both marks. */
export const ANY_USE = 0b1111
/** Bit shift for the flags of the other (unconfigured) decimal mark. */
export const OTHER_MARK = 2
/** Up to nine digits fit an int32. */
const SHORT = 10
/** No number is this short, so a numeric column whose text is consumed too is never parsed inline. */
const NEVER_INLINE = 1

export class RowScanner {
  readonly #config: ScannerConfig
  /** Per column: numbers with fewer digits than this are parsed inline. 0 for non-numeric columns. */
  readonly #short: Int32Array
  /** Per column: class indices, keyed by the name's UTF-8 bytes as a Latin-1 string. */
  readonly #classes: readonly (ReadonlyMap<string, number> | undefined)[]
  /** A column's value is written at `start + row * stride`. */
  readonly #starts: Int32Array
  readonly #strides: Int32Array
  #target: MatrixBlock | undefined
  /** Flags for the decimal mark usages seen so far. A number with a new usage goes to the slow path. */
  knownUses = 0
  #bytes: Buffer = Buffer.alloc(0)
  #at = 0
  /** Decimal mark flags of the last number that was not parsed inline. */
  #use = 0

  constructor(config: ScannerConfig) {
    this.#config = config
    const { columns } = config
    this.#short = Int32Array.from(columns, ({ part, classes, consume }) => {
      if (part === 'nowhere' || classes) return 0
      return consume ? NEVER_INLINE : SHORT
    })
    this.#classes = columns.map(({ classes }) => classes && new Map([...classes].map(toByteKey)))
    this.#starts = new Int32Array(columns.length)
    this.#strides = new Int32Array(columns.length)
  }

  /** Reads rows from `start` to `end`, which must be a line boundary. Returns the offset of the first unread line. */
  scan(bytes: Buffer, start: number, end: number, target: MatrixBlock): number {
    if (this.#target !== target) this.#setTarget(target)
    this.#bytes = bytes
    this.#at = start
    const { lacksLabel } = this.#config
    let line = start
    while (line < end && target.row < target.rows && this.#mayBeRow(line) && this.#scanRow(target)) {
      if (lacksLabel?.(target.values, target.firstLabel + target.row * target.labels)) break
      target.row += 1
      line = this.#at
    }
    return line
  }

  #mayBeRow(line: number): boolean {
    return this.#bytes[line] !== this.#config.comment && !mayBeTotal(this.#bytes, line)
  }

  #setTarget(target: MatrixBlock): void {
    this.#target = target
    const { values, firstLabel, features, labels } = target
    const parts = {
      features: { start: 0, stride: features },
      labels: { start: firstLabel, stride: labels },
      nowhere: { start: values.length - 1, stride: 0 },
    }
    for (const [column, { part, place }] of this.#config.columns.entries()) {
      this.#starts[column] = parts[part].start + place
      this.#strides[column] = parts[part].stride
    }
  }

  /** The hot loop. Short numbers are parsed inline with integer arithmetic. */
  #scanRow({ values, row }: MatrixBlock): boolean {
    const bytes = this.#bytes
    const starts = this.#starts
    const strides = this.#strides
    const short = this.#short
    const { delimiter, decimal } = this.#config
    const columns = short.length
    let at = this.#at
    let uses = 0
    for (let column = 0; column < columns; column++) {
      const start = at
      const isNegative = bytes[at] === MINUS
      if (isNegative) at += 1
      const first = at
      let mantissa = 0
      let fraction = 0
      let byte = bytes[at] as number
      while ((byte - ZERO) >>> 0 < 10) {
        mantissa = (mantissa * 10 + (byte - ZERO)) | 0
        byte = bytes[++at] as number
      }
      let digits = at - first
      if (byte === decimal) {
        const point = at
        byte = bytes[++at] as number
        while ((byte - ZERO) >>> 0 < 10) {
          mantissa = (mantissa * 10 + (byte - ZERO)) | 0
          byte = bytes[++at] as number
        }
        fraction = at - point - 1
        digits = at - first - 1
      }
      let value = applySign(mantissa / (POWERS[fraction] as number), isNegative)
      if (!isShort(digits, short[column] as number) || !isCellEnd(byte, delimiter)) {
        value = this.#scanCell(start, column)
        if (Number.isNaN(value)) return false
        at = this.#at
        uses |= this.#use
        fraction = 0
      }
      uses |= classifyMarkUse(mantissa, fraction)
      values[(starts[column] as number) + row * (strides[column] as number)] = value
      if (bytes[at++] !== delimiter && column < columns - 1) return false
    }
    this.#at = at - 1
    return this.#scanLineEnd(uses & ~this.knownUses)
  }

  /** @param newUses decimal mark flags first seen in this row */
  #scanLineEnd(newUses: number): boolean {
    if (newUses !== 0) return false
    const bytes = this.#bytes
    while (bytes[this.#at] === this.#config.delimiter) this.#at += 1
    const byte = bytes[this.#at]
    if (byte === CARRIAGE_RETURN) this.#at += bytes[this.#at + 1] === LINE_FEED ? 2 : 1
    else if (byte === LINE_FEED) this.#at += 1
    else return false
    return true
  }

  /** Parses a cell that is not a short number and advances past it. Returns NaN if the slow path is needed. */
  #scanCell(start: number, column: number): number {
    this.#at = start
    this.#use = 0
    this.#skipSpaces()
    const first = this.#at
    const isQuoted = this.#bytes[first] === QUOTE
    if (isQuoted) this.#at += 1
    if (this.#short[column] === NEVER_INLINE) {
      if (Number.isNaN(this.#scanText(isQuoted, column))) return NaN
      this.#at = first + Number(isQuoted)
    }
    const value = this.#short[column] === 0 ? this.#scanText(isQuoted, column) : this.#scanNumber(isQuoted)
    if (!isQuoted) return Number.isNaN(value) ? this.#scanMissing(first, column) : value
    if (this.#bytes[this.#at] !== QUOTE) return NaN
    this.#at += 1
    this.#skipSpaces()
    return value
  }

  /** Returns MISSING for a missing value in an optional column, otherwise NaN. */
  #scanMissing(start: number, column: number): number {
    if (this.#config.columns[column]?.isOptional !== true) return NaN
    let at = start
    while (!isTextEnd(this.#bytes[at] as number, this.#config.delimiter)) at += 1
    this.#at = at
    if (at > start && this.#config.columns[column].hasRules) return NaN
    return isMissing(this.#bytes.toString('latin1', start, at)) ? MISSING : NaN
  }

  /** Returns the class index, or 0 for a key or unused cell. */
  #scanText(isQuoted: boolean, column: number): number {
    const bytes = this.#bytes
    const start = this.#at
    const end = isQuoted ? QUOTE : this.#config.delimiter
    let at = start
    while (!isTextEnd(bytes[at] as number, end)) at += 1
    this.#at = at
    const { consume } = this.#config.columns[column] ?? {}
    if (consume && Number.isNaN(consumeKey(bytes.toString('utf8', start, at), consume))) return NaN
    const classes = this.#classes[column]
    return classes ? (classes.get(bytes.toString('latin1', start, at).trim()) ?? NaN) : 0
  }

  /** Parses a number with surrounding spaces, or returns NaN. A quoted number may use either decimal mark. */
  #scanNumber(isQuoted: boolean): number {
    const bytes = this.#bytes
    const { decimal, quotedDecimals } = this.#config
    this.#skipSpaces()
    const isNegative = this.#scanSign()
    const start = this.#at
    let mantissa = this.#scanDigits(0)
    let digits = this.#at - start
    let fraction = 0
    const mark = bytes[this.#at]
    if (mark === decimal || (isQuoted && quotedDecimals.includes(mark as number))) {
      const point = ++this.#at
      mantissa = this.#scanDigits(mantissa)
      fraction = this.#at - point
      digits += fraction
    }
    if (digits === 0) return NaN
    this.#use = classifyMarkUse(mantissa, fraction) << (mark === decimal ? 0 : OTHER_MARK)
    const exponent = this.#scanExponent()
    if (Number.isNaN(exponent)) return NaN
    const value = scaleMantissa(mantissa, digits, exponent - fraction) ?? this.#parseExact(start)
    this.#skipSpaces()
    return applySign(value, isNegative)
  }

  /** Returns 0 if there is no exponent. Returns NaN if the exponent has no digits. */
  #scanExponent(): number {
    const byte = this.#bytes[this.#at]
    if (byte !== SMALL_E && byte !== CAPITAL_E) return 0
    this.#at += 1
    const isNegative = this.#scanSign()
    const start = this.#at
    const exponent = this.#scanDigits(0)
    if (this.#at === start) return NaN
    return applySign(exponent, isNegative)
  }

  /** Consumes an optional sign and returns whether it is a minus. */
  #scanSign(): boolean {
    const byte = this.#bytes[this.#at]
    if (byte !== MINUS && byte !== PLUS) return false
    this.#at += 1
    return byte === MINUS
  }

  /** Appends the digits at #at to `number`, in chunks that fit an int32. */
  #scanDigits(number: number): number {
    const bytes = this.#bytes
    let at = this.#at
    let digit = (bytes[at] as number) - ZERO
    while (digit >>> 0 < 10) {
      const start = at
      let part = 0
      while (digit >>> 0 < 10 && at - start < SHORT - 1) {
        part = (part * 10 + digit) | 0
        digit = (bytes[++at] as number) - ZERO
      }
      number = number * (POWERS[at - start] as number) + part
    }
    this.#at = at
    return number
  }

  #parseExact(start: number): number {
    const text = this.#bytes.toString('latin1', start, this.#at)
    const value = Math.fround(Number(text.replace(',', '.')))
    return Number.isFinite(value) ? value : NaN
  }

  #skipSpaces(): void {
    while (this.#bytes[this.#at] === SPACE) this.#at += 1
  }
}

/** Returns 0 if the key is valid. Otherwise returns NaN, so that the slow path can try other encodings. */
function consumeKey(text: string, consume: (text: string) => boolean): number {
  return !text.includes('\uFFFD') && consume(text) ? 0 : NaN
}

function toByteKey([text, number]: readonly [string, number]): [string, number] {
  return [Buffer.from(text).toString('latin1'), number]
}

function applySign(value: number, isNegative: boolean): number {
  return isNegative ? -value : value
}

function isShort(digits: number, limit: number): boolean {
  return digits > 0 && digits < limit
}

function isCellEnd(byte: number, delimiter: number): boolean {
  return byte === delimiter || byte < SPACE
}

/** Whether this byte ends a text cell or requires the slow path. */
function isTextEnd(byte: number, end: number): boolean {
  return byte === end || byte === QUOTE || (byte < SPACE && byte !== TAB)
}
