// Finds a unit that follows every number of a column, as in the exports of Grafana.
import { removeUnit } from '../table/column-rules.ts'
import { isMissing } from '../table/missing.ts'
import { type Cells, countValue, type ColumnTable } from './table.ts'

const WITH_UNIT = /^[-+]?\d[\d.,]*\s?([^\d\s.,]{1,16})$/
/** Fewer values, such as 4G and 5G, are more likely categories. */
const MIN_VALUES = 10

export function withoutUnits(table: ColumnTable): ColumnTable {
  return { ...table, columns: new Map([...table.columns].map(([name, cells]) => [name, withoutUnit(cells)])) }
}

function withoutUnit(cells: Cells): Cells {
  const texts = [...cells.counts.keys()].filter((text) => !isMissing(text))
  const [unit, ...others] = new Set(texts.map((text) => WITH_UNIT.exec(text)?.[1]))
  if (unit === undefined || others.length > 0 || texts.length < MIN_VALUES) return cells
  const strip = (text: string): string => removeUnit(text, unit).trim()
  const counts = new Map<string, number>()
  for (const [text, count] of cells.counts) countValue(counts, strip(text), count)
  return { ...cells, unit, counts, first: cells.first.map(strip) }
}
