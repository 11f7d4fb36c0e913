// Tells the user which cells a proposal may have misread, and which ones its manifests disclose.
import { isMissing } from '#data-readers/table/missing.ts'
import { sumBy } from '#util/sum.ts'
import { note, type Remark, warn } from '../decisions.ts'
import { formatCells, formatNames, hasRows, type Profile, RARE_ROWS, type RowProfile } from './profile.ts'
import type { Target } from './target.ts'

/** Warns of cells that count as missing but may be values. It reports a usual marker like NA only in a class label. */
export function warnOfMissing(columns: readonly Profile[], { label, classes }: Target): Remark[] {
  return columns.flatMap((column) => {
    const isDoubtful = (text: string): boolean =>
      column === label && classes ? text !== '' : !isMissing(text)
    const cells = [...column.missing.keys()].filter(isDoubtful)
    const rows = sumBy(cells, (text) => column.missing.get(text))
    if (rows === 0) return []
    const evidence = `column ${formatNames([column])} has ${formatCells(cells)} in ${rows} rows, which counts as missing`
    return warn(column.name, evidence, {
      flag: 'if that is a value, write it differently in the data and start again',
    })
  })
}

export function noteUnlabeled(label: Profile | undefined, nodes: number): Remark[] {
  const count = (counts: Profile['counts']): number =>
    sumBy(counts, (own) => sumBy(label?.missing.keys() ?? [], (text) => own.get(text)))
  const rows = count(label?.counts.slice(0, nodes) ?? [])
  const tested = count(label?.counts.slice(nodes) ?? [])
  const ofTest = tested > 0 ? `, and ${tested} in the test set` : ''
  return rows + tested > 0 ? [note('label', `rows without a label are skipped: ${rows}${ofTest}`)] : []
}

/** Warns if the manifests disclose rare categories. These cannot be omitted, because nodes reject unlisted values. */
export function describeListed(listed: readonly Profile[], groups: readonly RowProfile[]): Remark[] {
  const rare = listed.filter((column) => countRarest(column, groups) < RARE_ROWS)
  const seen = `the manifests list the values of ${formatNames(listed)}, which every node and the cluster will see`
  const evidence = `some listed values of ${formatNames(rare)} occur in fewer than ${RARE_ROWS} ${groups.length > 0 ? 'rows or groups' : 'rows'} and may point to a person`
  const flag = 'before you share the manifests, merge them in the data or start again with --ignore'
  return [
    ...(listed.length > 0 ? [note('listed values', seen)] : []),
    ...(rare.length > 0 ? [warn('listed values', evidence, { flag })] : []),
  ]
}

/** Counts the rows with the column's rarest value. All rows of one group, such as a patient, count as one. */
function countRarest(column: Profile, groups: readonly RowProfile[]): number {
  const { values, missing, markers = [] } = column
  const owners = new Map<string, Set<string>>()
  for (const [node, first] of groups.length > 0 && hasRows(column) ? column.cells.entries() : [])
    for (const [row, text] of first.entries()) {
      const known = owners.get(text) ?? new Set()
      if (known.size < RARE_ROWS && !missing.has(text) && !markers.includes(text))
        owners.set(text, known.add([node, ...groups.map((group) => group.cells[node]?.[row])].join('\0')))
    }
  return Math.min(
    ...[...values].map(([text, count]) => (markers.includes(text) ? Infinity : count)),
    ...[...owners.values()].map(({ size }) => size),
  )
}
