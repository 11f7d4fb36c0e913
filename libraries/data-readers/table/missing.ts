// Recognizes missing values: empty cells, common markers such as N/A, and markers declared in the DeviceProfile.
import { parseNumber } from './parse-cell.ts'

export const MISSING_MARKER = /^(?:#?n\/?a|nan|null|none|nil|missing|no data|bad|[-?.]+|#.*)$/i

/** Markers of missing values that may also be categories. A node reads one as a category if the manifests list it. */
export const MAYBE_VALUE = /^(?:bad|none|nil|#\w+)$/i

export function isMissing(cell: string): boolean {
  const text = cell.trim()
  return text === '' || MISSING_MARKER.test(text)
}

/** As loggers, C libraries and JavaScript print them. */
const NOT_FINITE = /^[+-]?(?:inf(?:inity)?|∞|nan(?:\(\w*\))?|1\.#(?:inf|ind|qnan)0*)$/i

/** Like `isMissing`, for a column of numbers. In another column, INF may be a category. */
export function isMissingNumber(cell: string): boolean {
  return isMissing(cell) || NOT_FINITE.test(cell.trim())
}

/** The DeviceProfile's missing-value markers. -200 also matches -200.0, and Bad also matches BAD. */
export class DeclaredMissing {
  readonly #words: ReadonlySet<string>
  /** The numeric markers, rounded to float32. */
  readonly numbers: readonly number[]

  constructor(declared: readonly (string | number)[] = []) {
    const texts = declared.map(String)
    this.#words = new Set(texts.map(normalize))
    this.numbers = texts.flatMap((text) => parseNumber(text)?.value ?? [])
  }

  has(cell: string): boolean {
    if (this.#words.size === 0) return false
    if (this.#words.has(normalize(cell))) return true
    const value = this.numbers.length > 0 ? parseNumber(cell)?.value : undefined
    return value !== undefined && this.numbers.includes(value)
  }
}

function normalize(text: string): string {
  return text.trim().toLowerCase()
}
