// Counts people where a site's policy names them. One person can have any number of samples.

/** The id of each sample's person. */
export type People = Float64Array

/** Counts the different people of each key, such as a class, up to a floor. Without people, it counts samples. */
export class PeopleTally {
  readonly #floor: number
  readonly #people: People | undefined
  readonly #found = new Map<number, Set<number>>()

  constructor(floor: number, people: People | undefined) {
    this.#floor = floor
    this.#people = people
  }

  add(key: number, sample: number): void {
    const own = this.#found.get(key) ?? new Set()
    if (own.size < this.#floor) this.#found.set(key, own.add(this.#people?.[sample] ?? sample))
  }

  isEnough(key: number): boolean {
    return (this.#found.get(key)?.size ?? 0) >= this.#floor
  }

  /** Whether some key has samples, but too few. */
  get hasSmall(): boolean {
    return [...this.#found.values()].some(({ size }) => size < this.#floor)
  }
}

/** Returns the mean of each person's values. */
export function averageByPerson(values: Float32Array | Float64Array, people: People): Float32Array {
  const byPerson = new Map<number, { total: number; count: number }>()
  for (const [sample, person] of people.entries()) {
    const { total = 0, count = 0 } = byPerson.get(person) ?? {}
    byPerson.set(person, { total: total + (values[sample] as number), count: count + 1 })
  }
  return Float32Array.from(byPerson.values(), ({ total, count }) => total / count)
}
