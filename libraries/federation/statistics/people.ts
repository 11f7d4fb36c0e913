// Applies minimum counts to people, if a site's policy has a `person` column. One person can have many samples.

/** The id of each sample's person. */
export type People = Float64Array

export interface MinCount {
  /** The minimum number of samples. It is higher if samples repeat the same sensor reading; see held-floor.ts. */
  readonly count: number
  /** The person of each sample, and the minimum number of different people. */
  readonly people?: { readonly ids: People; readonly count: number } | undefined
}

/** Counts samples and people per key, such as per class, to tell which keys have enough of both to be reported. */
export class Tally {
  readonly #samples: number
  readonly #people: MinCount['people']
  readonly #found = new Map<number, { samples: number; readonly people: Set<number | undefined> }>()

  constructor({ count, people }: MinCount) {
    this.#samples = count
    this.#people = people
  }

  add(key: number, sample: number): void {
    const own = this.#found.getOrInsertComputed(key, () => ({ samples: 0, people: new Set() }))
    own.samples += 1
    if (this.#people && own.people.size < this.#people.count) own.people.add(this.#people.ids[sample])
  }

  isEnough(key: number): boolean {
    const { samples = 0, people } = this.#found.get(key) ?? {}
    return samples >= this.#samples && (people?.size ?? 0) >= (this.#people?.count ?? 0)
  }

  /** Whether some key that occurs has too few samples or too few people. */
  get hasSmall(): boolean {
    return [...this.#found.keys()].some((key) => !this.isEnough(key))
  }
}

export function averageByPerson(values: Float32Array | Float64Array, people: People): Float32Array {
  const byPerson = new Map<number, { total: number; count: number }>()
  for (const [sample, person] of people.entries()) {
    const { total = 0, count = 0 } = byPerson.get(person) ?? {}
    byPerson.set(person, { total: total + (values[sample] as number), count: count + 1 })
  }
  return Float32Array.from(byPerson.values(), ({ total, count }) => total / count)
}

/**
 * Decides which rows a histogram may count. It hides each cell that has fewer than `floor` people. The total still
 * reveals how many rows are hidden, so at least `floor` people must be hidden. For example, if `floor` is 10 and the
 * small cells have 3 people, it also hides 7 people of the fullest cell.
 * @param places each row's cell
 */
export function findVisibleRows(
  places: Uint32Array,
  people: People | undefined,
  floor: number,
): (row: number) => boolean {
  if (!people) return () => true
  const cells = [...Map.groupBy(places.keys(), (row) => places[row]).values()]
    .map((rows) => Map.groupBy(rows, (row) => people[row]))
    .sort((one, other) => other.size - one.size)
  const small = cells.filter(({ size }) => size < floor)
  const known = new Set(small.flatMap((cell) => [...cell.keys()]))
  const hidden = small.flatMap((cell) => [...cell.values()])
  const [fullest] = cells
  if (fullest && known.size > 0 && known.size < floor) {
    const others = [...fullest].flatMap(([person, rows]) => (known.has(person) ? [] : [rows]))
    const added = others.sort((one, other) => one.length - other.length).slice(0, floor - known.size)
    for (const rows of fullest.size - added.length < floor ? fullest.values() : added) hidden.push(rows)
  }
  const rows = new Set(hidden.flat())
  return (row) => !rows.has(row)
}
