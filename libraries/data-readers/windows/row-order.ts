// Computes the row order by group, then by time, without moving the table's data.
import type { RowKeys } from '../table/row-keys.ts'

export interface RowOrder {
  readonly rows: Uint32Array
  /** Timestamps of `rows` in milliseconds. Without a time column, a group's rows are one second apart. */
  readonly times: Float64Array
  /** End offset of each group in `rows`. */
  readonly ends: Uint32Array
}

const SECOND_MS = 1000

export function sortRows(count: number, { times: known, groups }: RowKeys): RowOrder {
  const { rows, ends } = groups ? sortByGroup(groups) : { rows: range(count), ends: Uint32Array.of(count) }
  const times = new Float64Array(count)
  let start = 0
  for (const end of ends) {
    const own = rows.subarray(start, end)
    if (known) sortByTime(own, known)
    for (const [index, row] of own.entries())
      times[start + index] = known ? (known[row] as number) : index * SECOND_MS
    start = end
  }
  return { rows, times, ends }
}

function range(count: number): Uint32Array {
  const rows = new Uint32Array(count)
  for (let row = 0; row < count; row++) rows[row] = row
  return rows
}

/** Counting sort by group; keeps file order within a group. */
function sortByGroup(groups: Uint32Array): Omit<RowOrder, 'times'> {
  const sizes: number[] = []
  for (const group of groups) sizes[group] = (sizes[group] ?? 0) + 1
  let before = 0
  // A group is empty if it appeared only on skipped lines.
  const next = Uint32Array.from(sizes, (size = 0) => (before += size) - size)
  const rows = new Uint32Array(groups.length)
  for (let row = 0; row < groups.length; row++) {
    const group = groups[row] as number
    rows[next[group] as number] = row
    next[group] = (next[group] as number) + 1
  }
  return { rows, ends: next }
}

/** Stable: rows with equal timestamps keep their order. */
function sortByTime(rows: Uint32Array, times: Float64Array): void {
  const at = (row: number): number => times[row] as number
  const isInOrder = rows.every((row, index) => index === 0 || at(rows[index - 1] as number) <= at(row))
  if (!isInOrder) rows.sort((one, other) => at(one) - at(other) || one - other)
}

/** Visits each pair of consecutive rows within a group. */
export function forEachAdjacentPair(
  { rows, ends }: RowOrder,
  visit: (before: number, row: number) => void,
): void {
  let start = 0
  for (const end of ends) {
    for (let index = start + 1; index < end; index++) visit(rows[index - 1] as number, rows[index] as number)
    start = end
  }
}
