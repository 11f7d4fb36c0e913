// Maps a cell to its class index, accepting equivalent spellings: True for true, 1.0 for 1.
import { parseNumber } from './parse-cell.ts'

/** The index of a value that is valid, but not a class. */
export const IGNORED_CLASS = -1

export class Classes extends Map<string, number> {
  /** Keyed by normalized name. The value is undefined if several classes normalize to that name. */
  readonly #byNormalizedName = new Map<string, number | undefined>()
  readonly #hasLongCodes: boolean

  constructor(names: readonly string[], ignored: readonly number[] = []) {
    super(names.map((name, number) => [name, number]))
    this.#hasLongCodes = [...names, ...ignored.map(String)].some((name) =>
      isLong(parseNumber(name)?.value ?? 0),
    )
    for (const [number, name] of names.entries())
      for (const text of listForms(name))
        this.#byNormalizedName.set(text, this.#byNormalizedName.has(text) ? undefined : number)
    for (const text of ignored.map(String)) {
      this.set(text, IGNORED_CLASS)
      for (const form of listForms(text)) this.#byNormalizedName.set(form, IGNORED_CLASS)
    }
  }

  override get(cell: string): number | undefined {
    return this.#getDeclared(cell) ?? this.#getNeighbor(cell)
  }

  /** Whether `get` accepts the cell only because it equals a class in float32. Models were trained that way. */
  isNeighbor(cell: string): boolean {
    return this.#getNeighbor(cell) !== undefined && this.#getDeclared(cell) === undefined
  }

  #getDeclared(cell: string): number | undefined {
    return super.get(cell) ?? this.#byNormalizedName.get(normalizeClass(cell))
  }

  #getNeighbor(cell: string): number | undefined {
    return this.#hasLongCodes ? this.#byNormalizedName.get(roundCode(cell)) : undefined
  }
}

/** A file or a request may hold a long code as a float32. */
const listForms = (name: string): Set<string> => new Set([normalizeClass(name), roundCode(name)])

function roundCode(name: string): string {
  const normal = normalizeClass(name)
  return String(parseNumber(normal)?.value ?? normal)
}

/** Whether float32 may merge this number with the next integer. */
export const isLong = (value: number): boolean => Math.abs(value) >= 2 ** 24

export function normalizeClass(name: string): string {
  const text = name.trim().normalize('NFKC').toLowerCase()
  const value = parseNumber(text)?.value
  return value === undefined ? text : (findLongInteger(text, value) ?? String(value))
}

/** Returns the digits of an ID or a code that float32 would merge with its neighbors. */
function findLongInteger(text: string, value: number): string | undefined {
  if (!isLong(value)) return undefined
  const sign = value < 0 ? '-' : ''
  return [text, text.replace(/[.,]0*$/, '')]
    .map((whole) => sign + whole.replaceAll(/^[^1-9]+|\D/g, ''))
    .find((digits) => Math.fround(Number(digits)) === value)
}

/** For `where` and `values`. A code keeps its leading zeros, and a typed date equals its text. */
export function normalizeCell(cell: string): string {
  const text = cell.trim()
  return /^0\d/.test(text)
    ? text.toLowerCase()
    : normalizeClass(text.replace(/(?<=^\d{4}-\d\d-\d\d)[T ]00:00:00(?:\.0+)?Z?$/, ''))
}
