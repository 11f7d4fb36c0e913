// Shows the cells as nodes will read them under `missing` and the conversions in `columns`.
import { findReplacement, removeUnit } from '../table/column-rules.ts'
import { toLooseName } from '../table/match-columns.ts'
import { DeclaredMissing } from '../table/missing.ts'
import { parseNumber } from '../table/parse-cell.ts'
import type { TableSettings } from '../table/settings.ts'
import { type ColumnTable, countValue } from './table.ts'

export function convertCells(
  table: ColumnTable,
  { columns = [], missing }: Pick<TableSettings, 'columns' | 'missing'>,
): ColumnTable {
  const declared = new DeclaredMissing(missing)
  const converted = [...table.columns].map(([name, cells]) => {
    const rules = columns.find((entry) => toLooseName(entry.name) === toLooseName(name))
    if (!rules && !missing) return [name, cells] as const
    const {
      scale = 1,
      offset = 0,
      unit = '',
      validRange: { minimum = -Infinity, maximum = Infinity } = {},
    } = rules ?? {}
    const convert = (cell: string): string => {
      const text = findReplacement(cell, rules ?? {}) ?? cell
      const value = parseNumber(removeUnit(text, unit || undefined))?.value ?? NaN
      if (declared.has(text) || value < minimum || value > maximum) return ''
      return Number.isNaN(value) || (scale === 1 && offset === 0 && unit === '')
        ? text
        : String(value * scale + offset)
    }
    const counts = new Map<string, number>()
    for (const [text, count] of cells.counts) countValue(counts, convert(text), count)
    return [name, { ...cells, counts, first: cells.first.map(convert) }] as const
  })
  return { ...table, columns: new Map(converted) }
}
