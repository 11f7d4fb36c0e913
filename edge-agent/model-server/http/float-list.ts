// Reads the JSON numbers of a large tensor straight into float32. JSON.parse makes an object of each number, and with the
// checks after it, that takes longer than most models. Anything unusual is left to JSON.parse and its error messages.

export interface FloatList {
  /** The request with an empty list in place of the numbers. */
  readonly rest: Buffer
  readonly values: Float32Array
  /** Set if the numbers are in nested lists, which all have this length. */
  readonly rowLength: number | undefined
}

const SPACE = 0x20
const PLUS = 0x2b
const COMMA = 0x2c
const MINUS = 0x2d
const POINT = 0x2e
const ZERO = 0x30
const OPEN = 0x5b
const CLOSE = 0x5d
const LETTER_E = 0x65
const POWERS = Float64Array.from({ length: 23 }, (_, exponent) => Number(`1e${exponent}`))
/** Digits beyond the 15th are rounded as they are added, each by at most 2^-53. */
const MAX_DIGITS = 24
const ERROR = 1e-14

/** Returns undefined unless the first field `data` holds only finite numbers, in a list or in rows of equal length. */
export function readFloatList(json: Buffer): FloatList | undefined {
  const key = json.indexOf('"data"')
  const [prefix] = key < 0 ? [] : (/^"data"\s*:\s*\[/.exec(json.toString('latin1', key, key + 64)) ?? [])
  if (prefix === undefined) return undefined
  const start = key + prefix.length
  const reader = new FloatReader(json, start)
  const isNested = reader.skip(OPEN)
  const rowLength = reader.readRow()
  if (rowLength === undefined) return undefined
  while (isNested && !reader.skip(CLOSE))
    if (!(reader.skip(COMMA) && reader.skip(OPEN) && reader.readRow() === rowLength)) return undefined
  const rest = Buffer.concat([json.subarray(0, start), json.subarray(reader.at - 1)])
  return { rest, values: reader.values, rowLength: isNested ? rowLength : undefined }
}

class FloatReader {
  at: number
  readonly #json: Buffer
  readonly #values: Float32Array
  #count = 0

  constructor(json: Buffer, at: number) {
    this.#json = json
    this.at = at
    // Each number takes at least two bytes. Pages that stay untouched take no memory.
    this.#values = new Float32Array((json.length - at) >> 1)
  }

  get values(): Float32Array {
    return this.#values.subarray(0, this.#count)
  }

  /** Skips white space, and then the character if it is the next one. */
  skip(character: number): boolean {
    const json = this.#json
    let next = json[this.at]
    while (next === SPACE || next === 0x0a || next === 0x0d || next === 0x09) next = json[++this.at]
    if (next !== character) return false
    this.at++
    return true
  }

  /** Reads numbers up to a closing bracket, and returns how many there were. */
  readRow(): number | undefined {
    const before = this.#count
    do {
      const isNegative = this.skip(MINUS)
      const value = Math.fround(this.#readMagnitude())
      if (!(value < Infinity)) return undefined
      this.#values[this.#count++] = isNegative ? -value : value
    } while (this.skip(COMMA))
    return this.skip(CLOSE) ? this.#count - before : undefined
  }

  /** Returns a number that rounds to the same float32 as JSON.parse's would, or NaN if the text is no JSON number. */
  #readMagnitude(): number {
    const start = this.at
    let digits = this.#readDigits(0)
    const whole = this.at - start
    if (whole === 0 || (whole > 1 && this.#json[start] === ZERO)) return NaN
    let decimals = 0
    if (this.#json[this.at] === POINT) {
      const first = ++this.at
      digits = this.#readDigits(digits)
      decimals = this.at - first
      if (decimals === 0) return NaN
    }
    const hasExponent = ((this.#json[this.at] ?? 0) | 0x20) === LETTER_E
    const value = digits / (POWERS[decimals] ?? NaN)
    const isSure =
      whole + decimals <= MAX_DIGITS && Math.fround(value * (1 - ERROR)) === Math.fround(value * (1 + ERROR))
    return isSure && !hasExponent ? value : this.#readSlowly(start, hasExponent)
  }

  #readDigits(before: number): number {
    const json = this.#json
    let value = before
    let { at } = this
    for (
      let digit = (json[at] as number) - ZERO;
      digit >= 0 && digit <= 9;
      digit = (json[++at] as number) - ZERO
    )
      value = value * 10 + digit
    this.at = at
    return value
  }

  #readSlowly(start: number, hasExponent: boolean): number {
    if (hasExponent) {
      const sign = this.#json[++this.at]
      if (sign === PLUS || sign === MINUS) this.at++
      this.#readDigits(0)
    }
    return Number(this.#json.toString('latin1', start, this.at))
  }
}
