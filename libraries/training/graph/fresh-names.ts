/* Generates names that are unique in a graph: the base name, then the base with .2, .3, … */
export class FreshNames {
  readonly #taken: Set<string>
  /** The next suffix for each base name. Without this, requesting one name many times would take quadratic time. */
  readonly #next = new Map<string, number>()

  constructor(taken: Iterable<string>) {
    this.#taken = new Set(taken)
  }

  from(base: string): string {
    let name = base
    let next = this.#next.get(base) ?? 2
    while (this.#taken.has(name)) name = `${base}.${next++}`
    this.#next.set(base, next)
    this.#taken.add(name)
    return name
  }
}
