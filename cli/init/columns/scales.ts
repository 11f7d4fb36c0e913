// Measures the columns coarsely, for a campaign that takes no statistics from its nodes.
import { quote } from '#data-readers/table/diagnosis.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { EMPTY, getDeviation, measure, type Moments, pool } from '#federation/coordinator/summary/moments.ts'
import { spreadIndices } from '#simulation/fleet/listed-files.ts'
import type { FixedScale, ModelFields, Proposal } from '../proposal.ts'
import { type Profile, toNumber } from './profile.ts'
import type { ColumnTable } from '#data-readers/cells/table.ts'

type Sized = Pick<ColumnTable, 'rows'>

/** For each node. That is enough for one digit. */
const MAX_CELLS = 2000
/** A center is a multiple of this share of the width. */
const CENTER_STEP = 0.1

/** Returns the moments of each node, as if all of its rows had been measured. */
export function measureNodes({ cells, missing }: Profile, nodes: readonly Sized[]): Moments[] {
  return cells.map((first, node) => {
    const picked = Array.from(spreadIndices(first.length, MAX_CELLS), (row) => first[row] ?? '')
    const values = picked.filter((text) => !missing.has(text)).map(toNumber)
    const { count, mean, squares } = measure(values.filter(Number.isFinite))
    const factor = (nodes[node]?.rows ?? 0) / picked.length
    return count === 0 ? EMPTY : { count: count * factor, mean, squares: squares * factor }
  })
}

/** An array has no scale here, because only its first element was read. */
export function measureScales(columns: readonly Profile[], nodes: readonly Sized[]): Map<string, FixedScale> {
  const measured = columns.filter(({ isNumeric, size }) => isNumeric && size === undefined)
  return new Map(
    measured.map((column) => {
      const all = measureNodes(column, nodes).reduce(pool, EMPTY)
      const width = Number((getDeviation(all) || Math.abs(all.mean) || 1).toPrecision(1))
      const step = CENTER_STEP * width
      return [column.name, { center: Number((Math.round(all.mean / step) * step).toPrecision(12)), width }]
    }),
  )
}

export function countGroups(
  nodes: ReadonlyMap<string, ColumnTable>,
  groupBy: readonly string[] | undefined,
): Proposal['groups'] {
  const count = ({ columns }: ColumnTable): number => {
    const [first = [], ...others] = (groupBy ?? []).map((name) => findCells(columns, name))
    return new Set(first.map((text, row) => [text, ...others.map((cells) => cells[row])].join('\0'))).size
  }
  return groupBy && new Map([...nodes].map(([node, table]) => [node, count(table)]))
}

function findCells(columns: ColumnTable['columns'], name: string): string[] {
  const respelled = [...columns.keys()].find((other) => toLooseName(other) === toLooseName(name))
  return (columns.get(name) ?? columns.get(respelled ?? name))?.first ?? []
}

type Scaled = Pick<NonNullable<ModelFields['outputs']>[number], 'scale'>

/** Replaces each Standard scale and each imputed mean by the proposal's `scales`, so that the model needs no survey. */
export function withFixedScales(proposal: Proposal): Proposal {
  const { fields, comments } = proposal.model
  const find = (name = ''): FixedScale => {
    const found = proposal.scales?.get(name)
    if (found) return found
    throw new Error(
      `column ${quote(name)} needs a fixed scale, which init cannot find; leave it out with --ignore`,
    )
  }
  const fix = (name: string | undefined, { scale }: Scaled): Scaled =>
    scale?.type === 'Standard' ? { scale: { type: 'Fixed', fixed: find(name) } } : {}
  const inputs = fields.inputs?.map((input) => {
    const columns = input.columns?.map((column) => ({
      ...column,
      ...fix(column.name, column),
      ...(column.missing?.type === 'Mean' && {
        missing: {
          type: 'Fixed' as const,
          fixed: { value: column.scale?.fixed?.center ?? find(column.name).center },
        },
      }),
    }))
    return { ...input, ...(columns && { columns }) }
  })
  const outputs = fields.outputs?.map((output) => ({ ...output, ...fix(output.column, output) }))
  const reason = comments['inputs']?.replace(STANDARD_REASON, FIXED_REASON)
  return {
    ...proposal,
    model: { fields: { inputs, outputs }, comments: { ...comments, ...(reason && { inputs: reason }) } },
  }
}

export const STANDARD_REASON = 'Standard scales a number by its mean and deviation over all nodes.'
const FIXED_REASON = 'Fixed scales a number by its rounded mean and deviation, so the nodes need no survey.'
