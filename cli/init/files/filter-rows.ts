// Shows the proposal the cells as nodes will read them under `where`.
import { createMatcher } from '#data-readers/table/row-filter.ts'
import type { Settings } from '../settings.ts'
import { type Cells, countValue, type ColumnTable } from '#data-readers/cells/table.ts'
import { findColumn } from '../columns/target.ts'

/** Returns whether each of the first rows is kept, or undefined if there is no filter. */
export function markKept(table: ColumnTable, { where = {} }: Settings): boolean[] | undefined {
  const all = [...table.columns].map(([name, cells]) => ({ name, cells }))
  const tests = Object.entries(where).map(([name, values]) => {
    const { cells } = findColumn('--set where', name, all)
    const isKept = createMatcher(values)
    const kept = new Set([...new Set(cells.first)].filter(isKept))
    if (kept.size === 0 && cells.first.length === table.rows)
      throw new Error(
        `--set where: no row of some table has one of the values ${values.join(', ')} in ${name}`,
      )
    return (row: number): boolean => kept.has(cells.first[row] ?? '')
  })
  return tests.length === 0
    ? undefined
    : all[0]?.cells.first.map((_, row) => tests.every((test) => test(row)))
}

/** Beyond the first cells, the values of filtered rows are still counted. */
export function filterRows(table: ColumnTable, settings: Settings): ColumnTable {
  const isKept = markKept(table, settings)
  if (!isKept) return table
  const filter = (cells: Cells): Cells => {
    const counts = new Map(cells.counts)
    for (const [row, text] of cells.first.entries()) if (!isKept[row]) countValue(counts, text, -1)
    return {
      ...cells,
      first: cells.first.filter((_, row) => isKept[row]),
      counts: new Map([...counts].filter(([, count]) => count > 0)),
    }
  }
  const rows = table.rows - isKept.filter((kept) => !kept).length
  return {
    ...table,
    rows,
    columns: new Map([...table.columns].map(([name, cells]) => [name, filter(cells)])),
  }
}
