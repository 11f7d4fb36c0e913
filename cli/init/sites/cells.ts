// Makes up cells that are distributed as a description says, so that `init` can treat a site like a file. The cells of
// different columns do not form rows.
import { type Cells, type ColumnTable, shuffle } from '#data-readers/cells/table.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { type ColumnDescription, type DatasetDescription, PERCENTS } from '#site-agent/description/format.ts'

/** About this many for each column. */
const CELLS = 200

export function findDescribed({ columns }: DatasetDescription, name: string): ColumnDescription | undefined {
  const loose = toLooseName(name)
  return (
    columns.find((each) => each.name === name) ?? columns.find((each) => toLooseName(each.name) === loose)
  )
}

/** @param classes a column that must have only its listed values */
export function toTable(dataset: DatasetDescription, classes: ColumnDescription | undefined): ColumnTable {
  const { rows, floor, columns } = dataset
  const toCells = (column: ColumnDescription): Cells => {
    const { values = {}, others = Number(!column.values), unit } = column
    const between = column === classes ? [] : interpolate(column, Math.ceil(others * CELLS))
    const counts = new Map(between.map((text) => [text, Math.ceil((others * rows) / between.length)]))
    const listed = Object.entries(values).flatMap(([text, share]) => {
      counts.set(text, Math.max(floor, Math.round(share * rows)))
      return Array<string>(Math.ceil(share * CELLS)).fill(text)
    })
    return { first: shuffle([...listed, ...between]), counts, unit }
  }
  return { rows, columns: new Map(columns.map((column) => [column.name, toCells(column)])) }
}

/** Connects the quantiles by lines, and extends the outer ones. A single number says nothing about the spread. */
function interpolate({ quantiles = {} }: ColumnDescription, count: number): string[] {
  const points = PERCENTS.flatMap((percent) => {
    const value = quantiles[`p${percent}`]
    return value === undefined ? [] : { percent, value }
  })
  if (points[0]?.value === points.at(-1)?.value) return []
  return Array.from({ length: count }, (_, at) => {
    const percent = (100 * (at + 0.5)) / count
    const next = points.findIndex((point, index) => index > 0 && point.percent >= percent)
    const [low, high] = points.slice(next < 0 ? -2 : next - 1)
    if (!low || !high) return ''
    const slope = (high.value - low.value) / (high.percent - low.percent)
    return String(low.value + slope * (percent - low.percent))
  })
}
