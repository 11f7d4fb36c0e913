// The cells of a node's table as text. Memory is bounded: a column keeps its first cells, and counts the values of all.
import { Random } from '#training/random.ts'

export interface Cells {
  readonly first: string[]
  /** How often each value occurs. Values are missing from it if the column has more than MAX_VALUES. */
  readonly counts: Map<string, number>
  /** Set for a large array, of which only one element is read. */
  readonly size?: number | undefined
  /** The unit that was removed from the cells. */
  readonly unit?: string | undefined
}

export interface ColumnTable {
  /** The number of rows that were read. */
  readonly rows: number
  readonly columns: ReadonlyMap<string, Cells>
  /** What the reader skipped or guessed. */
  readonly notes?: readonly string[]
  /** Whether a line below the header was taken for units. */
  readonly hasUnitLine?: boolean
  /** Whether lines that equal the header were dropped. */
  readonly repeatsHeader?: boolean
  /** Whether reading stopped before the end. */
  readonly isPartial?: boolean
  /** The delimiter of a CSV file, which decides how 1.234 is read. */
  readonly delimiter?: string | undefined
}

/** The end of the name of an array's element. */
export const ELEMENT = /(?:\.\d+)+$/
/** More than a manifest can list as categories or classes. */
export const MAX_VALUES = 1100

export function countValue(counts: Map<string, number>, text: string, count = 1): void {
  const known = counts.get(text)
  // A full column of numbers still has room for the words that mark missing values.
  const hasRoom = counts.size < MAX_VALUES || (counts.size < 2 * MAX_VALUES && !beginsLikeNumber(text))
  if (known !== undefined || hasRoom) counts.set(text, (known ?? 0) + count)
}

/** It runs for nearly every cell of a large table, where a regular expression is several times slower. */
function beginsLikeNumber(text: string): boolean {
  const first = text[text.startsWith('-') || text.startsWith('+') ? 1 : 0] ?? ''
  return first >= '0' && first <= '9'
}

export function toCells(first: string[]): Cells {
  const counts = new Map<string, number>()
  for (const text of first) countValue(counts, text)
  return { first, counts }
}

/** Requires a table that has kept all its cells. Values are counted on demand, because most parts are only written. */
export function selectRows(table: ColumnTable, rows: readonly number[]): ColumnTable {
  const select = (all: readonly string[]): Cells => {
    const first = rows.map((row) => all[row] ?? '')
    let counts: Cells['counts'] | undefined
    return {
      first,
      get counts() {
        return (counts ??= toCells(first).counts)
      },
    }
  }
  const columns = new Map([...table.columns].map(([name, { first }]) => [name, select(first)]))
  return { rows: rows.length, columns, delimiter: table.delimiter }
}

export function shuffle<Item>(items: readonly Item[]): Item[] {
  return new Random(0).toShuffled(items)
}

export function listSteps(values: readonly number[]): number[] {
  return values.slice(1).map((value, at) => value - (values[at] ?? NaN))
}
