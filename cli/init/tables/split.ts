// Splits one table among nodes.
import { type ColumnTable, selectRows, shuffle } from '#data-readers/cells/table.ts'
import { isMissing } from '#data-readers/table/missing.ts'
import { parseTimeOfDay } from '#data-readers/time/parse-time.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import { createParser } from '../columns/notations.ts'
import { findColumn } from '../columns/target.ts'
import type { DatasetFields } from '../decisions.ts'
import type { Draft } from '../proposal.ts'
import { toNodeNames } from '../sources.ts'

const MAX_NODES = 100

/** The column itself is dropped. Rows without a value in it form a node too, so that none is lost. */
export function splitByColumn(
  table: ColumnTable,
  wanted: string,
  keepsColumn = false,
): Map<string, ColumnTable> {
  const columns = [...table.columns].map(([name, cells]) => ({ name, cells }))
  const { name, cells } = findColumn('--split-by', wanted, columns)
  const groups = Map.groupBy(cells.first.keys(), (row) => cells.first[row] ?? '')
  if (groups.size > MAX_NODES)
    throw new Error(
      `--split-by ${wanted}: the column has ${groups.size} values, and at most ${MAX_NODES} can be nodes; name another column, or pass --nodes`,
    )
  const others = {
    ...table,
    columns: new Map([...table.columns].filter(([other]) => keepsColumn || other !== name)),
  }
  const names = toNodeNames(
    [...groups.keys()].map((text) =>
      /^\d/.test(text) ? `${name}-${text}` : isMissing(text) ? text || 'unknown' : text,
    ),
  )
  return new Map([...groups.values()].map((rows, at) => [names[at] ?? '', selectRows(others, rows)]))
}

/** Keeps each group on one node. A single series is cut into periods, and other rows are dealt at random. */
export function splitEvenly(
  table: ColumnTable,
  count: number,
  { dataset, model }: Draft,
): Map<string, ColumnTable> {
  const keys = (dataset.groupBy ?? []).map((name) => table.columns.get(name)?.first ?? [])
  const isSeries = dataset.longForm !== undefined || model.inputs?.some(({ window }) => window) === true
  const rows = sortByTime(table, isSeries ? dataset.time : undefined)
  const groups = [...Map.groupBy(rows, (row) => keys.map((cells) => cells[row]).join('\0')).values()]
  const owners = new Uint32Array(table.rows)
  const hasGroups = keys.length > 0 && groups.length >= count
  if (isSeries && !hasGroups) {
    for (const group of groups)
      for (const [at, row] of group.entries()) owners[row] = Math.floor((at * count) / group.length)
  } else {
    const units = hasGroups ? groups : rows.map((row) => [row])
    for (const [at, unit] of shuffle(units).entries()) for (const row of unit) owners[row] = at % count
  }
  const parts = Map.groupBy(owners.keys(), (row) => owners[row])
  const select = (node: number): ColumnTable => selectRows(table, parts.get(node) ?? [])
  return new Map(Array.from({ length: count }, (_, node) => [`node-${node + 1}`, select(node)]))
}

function sortByTime({ rows, columns }: ColumnTable, time: DatasetFields['time']): number[] {
  const order = [...sequentialIndices(rows)]
  if (!time) return order
  const parser = createParser(time.column, time)
  const [dates, hours] = [time.column, time.timeOfDayColumn].map((name) => columns.get(name ?? '')?.first)
  const times = order.map(
    (row) => (parser.read(dates?.[row] ?? '') ?? 0) + (parseTimeOfDay(hours?.[row] ?? '') ?? 0),
  )
  return order.sort((one, other) => (times[one] ?? 0) - (times[other] ?? 0))
}

export function formatCsv({ columns, rows, delimiter = ',' }: ColumnTable): string {
  const quote = (text: string): string =>
    /^[#%/]|["\r\n]/.test(text) || text.includes(delimiter) || (text === '' && delimiter === ' ')
      ? `"${text.replaceAll('"', '""')}"`
      : text
  const cells = [...columns.values()].map(({ first }) => first)
  const lines = Array.from({ length: rows }, (_, row) => cells.map((column) => column[row] ?? ''))
  return [[...columns.keys()], ...lines].map((line) => `${line.map(quote).join(delimiter)}\n`).join('')
}
