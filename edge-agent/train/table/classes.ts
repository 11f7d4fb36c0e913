// Maps a cell to its class index, accepting equivalent spellings: True for true, 1.0 for 1.
import { numberIn } from './cells.ts'

/** Class name to index. */
export class Classes extends Map<string, number> {
  /** Keyed by normalized name. The value is undefined if several classes normalize to that name. */
  readonly #alike = new Map<string, number | undefined>()

  constructor(names: readonly string[]) {
    super(names.map((name, number) => [name, number]))
    for (const [number, name] of names.entries()) {
      const text = plain(name)
      this.#alike.set(text, this.#alike.has(text) ? undefined : number)
    }
  }

  override get(cell: string): number | undefined {
    return super.get(cell) ?? this.#alike.get(plain(cell))
  }
}

function plain(name: string): string {
  const text = name.trim().normalize('NFKC').toLowerCase()
  return String(numberIn(text)?.value ?? text)
}
