// Protects people if the owner has not said which column identifies them. Any column with repeated values is then a
// candidate for the person's ID. With a minimum count (`floor`) of 10, a description lists a diagnosis only if the rows
// with that diagnosis have 10 different values in each candidate column. Pure.
import type { Cells, ColumnTable } from '#data-readers/cells/table.ts'
import { toId } from '#data-readers/windows/group-spelling.ts'
import { sum, sumBy } from '#util/sum.ts'

/** As in a Statistics task. */
export const DEFAULT_FLOOR = 10
/** Limits the time spent on wide tables: `areCommon` reads at most this many cells per row, and then returns false. */
const MAX_CELLS_PER_ROW = 32
const NO_ID = -1

interface Candidate {
  readonly name: string
  /** Each row's value as a number from 0, or NO_ID. Equal values have the same number. */
  readonly ids: Int32Array
  readonly needed: number
  /** A shortcut: any selection of more rows than this is sure to contain `needed` different values. */
  readonly enoughRows: number
}

type RowLists = readonly { readonly rows: readonly number[] }[]

export class Candidates {
  /** For each column, how often it has made `areCommon` return false. */
  readonly objections = new Map<string, number>()
  /** How often `areCommon` has returned false. */
  failures = 0
  /** Sorted by `enoughRows`, descending, so that `areCommon` can stop early. */
  readonly #all: readonly Candidate[]
  /** For each id, the number of the last scan that saw it. This avoids a new Set for each scan. */
  readonly #seen: Float64Array
  #scans = 0

  /** @param hasId whether a cell's text can be a person's ID. An empty cell, for example, cannot. */
  constructor({ columns }: ColumnTable, floor: number, hasId: (text: string) => boolean) {
    const all = [...columns].flatMap(([name, cells]) => toCandidate(name, cells, floor, hasId) ?? [])
    this.#all = all.sort((one, other) => other.enoughRows - one.enoughRows)
    this.#seen = new Float64Array(all[0]?.ids.length ?? 0)
  }

  areCommon(lists: RowLists): boolean {
    const size = sumBy(lists, ({ rows }) => rows.length)
    let cells = MAX_CELLS_PER_ROW * size
    for (const candidate of this.#all) {
      if (size > candidate.enoughRows) break
      cells -= this.#scan(candidate, lists)
      if (cells >= 0) continue
      this.objections.set(candidate.name, (this.objections.get(candidate.name) ?? 0) + 1)
      this.failures += 1
      return false
    }
    return true
  }

  /** Reads the rows until it has seen `needed` different ids. Returns how many it read, or Infinity if it saw fewer. */
  #scan({ ids, needed }: Candidate, lists: RowLists): number {
    const scan = ++this.#scans
    let cells = 0
    let found = 0
    for (const { rows } of lists)
      for (const row of rows) {
        cells += 1
        const id = ids[row] ?? NO_ID
        if (id === NO_ID || this.#seen[id] === scan) continue
        this.#seen[id] = scan
        if (++found === needed) return cells
      }
    return Infinity
  }
}

function toCandidate(
  name: string,
  { first: cells, counts }: Cells,
  floor: number,
  hasId: (text: string) => boolean,
): Candidate | undefined {
  const numbers = new Map<string, number>()
  const spellings = new Map<string, number>()
  const assign = (text: string): number => {
    if (!hasId(text)) return NO_ID
    const id = toId([text])
    if (!numbers.has(id)) numbers.set(id, numbers.size)
    return numbers.get(id) ?? NO_ID
  }
  const ids = Int32Array.from(cells, (text) => {
    if (!spellings.has(text)) spellings.set(text, assign(text.trim()))
    return spellings.get(text) ?? NO_ID
  })
  const sizes = new Uint32Array(numbers.size)
  for (const id of ids) if (id !== NO_ID) sizes[id] = (sizes[id] as number) + 1
  const named = sum(sizes)
  // Only the file's first rows are in memory, and they may belong to a few people. So count the later values too.
  const distinct = sizes.length + sumBy(counts.keys(), (text) => Number(!spellings.has(text)))
  // Skip a column with few values (sex), or with a new value in every row (row number). Keep a column of unique values
  // with gaps, because a file may give a person's ID only in that person's first row.
  if (distinct < DEFAULT_FLOOR || sizes.length === ids.length) return undefined
  // If the minimum count is 20 and the column has 15 values, require all 15. A higher minimum must never reveal more.
  const needed = Math.min(floor, distinct)
  return { name, ids, needed, enoughRows: ids.length - named + sum(sizes.sort().subarray(1 - needed)) }
}
