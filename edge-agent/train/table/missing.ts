// Recognizes missing values: empty cells, common markers such as N/A, and markers declared in the DeviceProfile.
import { numberIn } from './cells.ts'

export const STANDS_FOR_MISSING = /^(?:#?n\/?a|nan|null|none|nil|missing|no data|bad|[-?.]+|#.*)$/i

export function isMissing(cell: string): boolean {
  const text = cell.trim()
  return text === '' || STANDS_FOR_MISSING.test(text)
}

/** The DeviceProfile's missing-value markers. -200 also matches -200.0, and Bad also matches BAD. */
export class DeclaredMissing {
  readonly #words: ReadonlySet<string>
  /** As float32. */
  readonly numbers: readonly number[]

  constructor(declared: readonly (string | number)[] = []) {
    const texts = declared.map(String)
    this.#words = new Set(texts.map(plain))
    this.numbers = texts.flatMap((text) => numberIn(text)?.value ?? [])
  }

  has(cell: string): boolean {
    if (this.#words.size === 0) return false
    if (this.#words.has(plain(cell))) return true
    const value = this.numbers.length > 0 ? numberIn(cell)?.value : undefined
    return value !== undefined && this.numbers.includes(value)
  }
}

function plain(text: string): string {
  return text.trim().toLowerCase()
}
