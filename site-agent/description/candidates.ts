// Unless the owner names the person, any column whose values repeat may do so. A set of rows is then common only if it
// has enough different values in each such column. Pure.
import type { Cells, ColumnTable } from '#data-readers/cells/table.ts'
import { toId } from '#data-readers/windows/group-spelling.ts'
import { sum, sumBy } from '#util/sum.ts'

/** As in a Statistics task. */
export const DEFAULT_FLOOR = 10
/**
 * A test looks at this many cells for each of its rows, and otherwise fails. So its cost does not grow with the width of
 * the table, and it is exact for at least this many candidates.
 */
const MAX_CELLS_PER_ROW = 32
const NO_ID = -1

interface Candidate {
  readonly name: string
  /** Numbers each row's value, from 0. */
  readonly ids: Int32Array
  readonly needed: number
  /** More rows than this always have `needed` different values. */
  readonly enoughRows: number
}

type RowLists = readonly { readonly rows: readonly number[] }[]

export class Candidates {
  /** The columns that have failed a test, with the number of such tests. */
  readonly objections = new Map<string, number>()
  /** The number of tests that have failed. */
  failures = 0
  /** The strictest come first. */
  readonly #all: readonly Candidate[]
  /** For each id: the last scan that has met it. */
  readonly #seen: Float64Array
  #scans = 0

  /** @param hasId whether a cell can name someone. A row without a name may be anyone's, so it counts for nothing. */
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

  /** Returns the number of cells that it took to find enough different values, or Infinity. */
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
  // The kept rows of a sorted file may have only its first few people.
  const distinct = sizes.length + sumBy(counts.keys(), (text) => Number(!spellings.has(text)))
  // Empty cells repeat too: an export may name each person only in their first row.
  if (distinct < DEFAULT_FLOOR || sizes.length === ids.length) return undefined
  // A higher floor must not show more, as it would if it dropped the column of a few people.
  const needed = Math.min(floor, distinct)
  return { name, ids, needed, enoughRows: ids.length - named + sum(sizes.sort().subarray(1 - needed)) }
}
