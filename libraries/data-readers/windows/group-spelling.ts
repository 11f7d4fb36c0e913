// Merges groups whose ids differ only in case, Unicode form or a trailing .0. (pandas adds .0 if a column has a missing
// value.) Ids are compared as strings, so 007, 1.10 and long integers keep their digits.
import { hash } from 'node:crypto'

import type { Rows } from '../table/table.ts'
import { withReport } from '../table/report.ts'
import { forEachAdjacentPair, sortRows } from './row-order.ts'

/** @param cells the groupBy cells of each group, indexed by group number */
export function mergeSpellings(table: Rows, cells: readonly (readonly string[])[]): Rows {
  const { groups } = table
  const targets = mapToFirstSpelling(cells)
  if (!groups || targets.every((target, group) => target === group)) return table
  const mergeAll = (): Uint32Array => groups.map((group) => targets[group] as number)
  const simultaneous = findSimultaneous(table, mergeAll())
  for (const [group, target] of targets.entries()) if (simultaneous.has(target)) targets[group] = group
  const merged = targets.filter((target, group) => target !== group).length
  const differ = 'differ only in case, Unicode form or a trailing .0'
  const notes = [
    ...(merged > 0 ? [`groupBy: ${merged} ids were merged with others from which they ${differ}`] : []),
    ...(simultaneous.size > 0
      ? [`groupBy: ids that ${differ} were kept apart because they have rows at the same time`]
      : []),
  ]
  return withReport({ ...table, groups: mergeAll() }, { notes })
}

/** Returns a number for each group that is the same for all spellings of its id, in any file and on any node. */
export function hashGroupIds(cells: readonly (readonly string[])[]): Float64Array {
  return Float64Array.from(cells, (texts) => hash('sha256', toId(texts), 'buffer').readUIntBE(0, 6))
}

/** Returns a text that is the same for all spellings of a group's id. */
export function toId(texts: readonly string[]): string {
  return JSON.stringify(texts.map(normalize))
}

/** Maps each group of one table to the group of another that has the same id, or else another spelling of it. */
export function matchGroups(
  groups: ReadonlyMap<number, readonly string[]>,
  others: ReadonlyMap<number, readonly string[]>,
): Map<number, number> {
  const exact = new Map([...others].map(([group, cells]) => [JSON.stringify(cells), group]))
  const respelled = Map.groupBy(others, ([, cells]) => toId(cells))
  return new Map(
    [...groups].flatMap(([group, cells]) => {
      const [only, second] = respelled.get(toId(cells)) ?? []
      const other = exact.get(JSON.stringify(cells)) ?? (second ? undefined : only?.[0])
      return other === undefined ? [] : [[group, other] as const]
    }),
  )
}

function mapToFirstSpelling(cells: readonly (readonly string[])[]): Uint32Array {
  const first = new Map<string, number>()
  return Uint32Array.from(cells, (texts, group) => {
    const id = toId(texts)
    if (!first.has(id)) first.set(id, group)
    return first.get(id) ?? group
  })
}

function normalize(text: string): string {
  return text
    .normalize('NFKC')
    .toLowerCase()
    .replace(/^(-?\d+)\.0+$/, '$1')
}

/** Finds merged groups that have rows with one timestamp but two spellings. These are probably two devices. */
function findSimultaneous(
  { rows, times, groups = new Uint32Array() }: Rows,
  merged: Uint32Array,
): Set<number> {
  const found = new Set<number>()
  if (!times) return found
  forEachAdjacentPair(sortRows(rows, { times, groups: merged }), (before, row) => {
    if (times[before] === times[row] && groups[before] !== groups[row]) found.add(merged[row] as number)
  })
  return found
}
