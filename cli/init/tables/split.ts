// Splits one table among nodes.
import { isMissing } from '#datasets/table/missing.ts'
import { Random } from '#training/random.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import type { Proposal } from '../proposal.ts'
import { toNodeNames } from '../sources.ts'
import { selectRows, type Table } from './table.ts'
import { findColumn } from './target.ts'

const MAX_NODES = 100

/** The column itself is dropped. Rows without a value in it form a node too, so that none is lost. */
export function splitByColumn(table: Table, wanted: string): Map<string, Table> {
  const columns = [...table.columns].map(([name, cells]) => ({ name, cells }))
  const { name, cells } = findColumn('--split-by', wanted, columns)
  const groups = Map.groupBy(cells.first.keys(), (row) => cells.first[row] ?? '')
  if (groups.size > MAX_NODES)
    throw new Error(
      `--split-by ${wanted}: the column has ${groups.size} values, and at most ${MAX_NODES} can be nodes; name another column, or pass --nodes`,
    )
  const others = { ...table, columns: new Map([...table.columns].filter(([other]) => other !== name)) }
  const names = toNodeNames(
    [...groups.keys()].map((text) =>
      /^\d/.test(text) ? `${name}-${text}` : isMissing(text) ? text || 'unknown' : text,
    ),
  )
  return new Map([...groups.values()].map((rows, at) => [names[at] ?? '', selectRows(others, rows)]))
}

/** Keeps each group on one node. A single series is cut into periods, and other rows are dealt at random. */
export function splitEvenly(table: Table, count: number, { dataset, model }: Proposal): Map<string, Table> {
  const keys = (dataset.fields.groupBy ?? []).map((name) => table.columns.get(name)?.first ?? [])
  const rows = [...sequentialIndices(table.rows)]
  const groups = [...Map.groupBy(rows, (row) => keys.map((cells) => cells[row]).join('\0')).values()]
  const isSeries = model.fields.inputs?.some(({ window }) => window) === true
  const parts = Array.from({ length: count }, (): number[] => [])
  const deal = (units: readonly (readonly number[])[]): void => {
    const order = sequentialIndices(units.length)
    new Random(0).shuffle(order)
    for (const [at, unit] of order.entries())
      for (const row of units[unit] ?? []) parts[at % count]?.push(row)
  }
  if (keys.length > 0 && groups.length >= count) deal(groups)
  else if (!isSeries) deal(rows.map((row) => [row]))
  else
    for (const group of groups)
      for (const [at, row] of group.entries()) parts[Math.floor((at * count) / group.length)]?.push(row)
  return new Map(
    parts.map((part, at) => [
      `node-${at + 1}`,
      selectRows(
        table,
        part.sort((one, other) => one - other),
      ),
    ]),
  )
}

export function formatCsv({ columns, rows, delimiter = ',' }: Table): string {
  const quote = (text: string): string =>
    /^[#%/]|["\r\n]/.test(text) || text.includes(delimiter) ? `"${text.replaceAll('"', '""')}"` : text
  const cells = [...columns.values()].map(({ first }) => first)
  const lines = Array.from({ length: rows }, (_, row) => cells.map((column) => column[row] ?? ''))
  return [[...columns.keys()], ...lines].map((line) => `${line.map(quote).join(delimiter)}\n`).join('')
}
