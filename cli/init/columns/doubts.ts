// Tells the user which cells a proposal may have misread, and which ones its manifests disclose.
import { isMissing } from '#data-readers/table/missing.ts'
import { sumBy } from '#util/sum.ts'
import { hasCategories } from './inputs.ts'
import { formatCells, formatNames, mayBeCode, type Profile, RARE_ROWS } from './profile.ts'
import { NO_COLUMN, type Target } from './target.ts'

/** A usual marker such as NA is in doubt only among classes, where it may be a name. */
export function warnOfMissing(columns: readonly Profile[], { label, classes }: Target): string[] {
  return columns.flatMap((column) => {
    const isDoubtful = (text: string): boolean =>
      column === label && classes ? text !== '' : !isMissing(text)
    const cells = [...column.missing.keys()].filter(isDoubtful)
    const rows = sumBy(cells, (text) => column.missing.get(text))
    if (rows === 0) return []
    return `column ${formatNames([column])} has ${formatCells(cells)} in ${rows} rows, which counts as missing; if that is a value, write it differently in the data and start again`
  })
}

export function noteDoubts(used: readonly Profile[], label: Profile | undefined): string[] {
  const count = (counts: Profile['counts']): number =>
    sumBy(counts, (own) => sumBy(label?.missing.keys() ?? [], (text) => own.get(text)))
  const nodes = label?.cells.length
  const rows = count(label?.counts.slice(0, nodes) ?? [])
  const tested = count(label?.counts.slice(nodes) ?? [])
  const ofTest = tested > 0 ? `, and ${tested} in the test set` : ''
  const codes = used.filter((column) => column !== label && mayBeCode(column))
  const note = `check ${formatNames(codes)}: these numbers are taken as quantities; if they are codes or identifiers, start again with --ignore`
  return [
    ...(codes.length > 0 ? [note] : []),
    ...(rows + tested > 0 ? [`rows without a label are skipped: ${rows}${ofTest}`] : []),
  ]
}

/** A node rejects a value that the manifests lack, so rare values cannot be omitted. */
export function describeListed(
  used: readonly Profile[],
  { label, classes }: Target,
  groups: readonly Profile[],
): { columns: Profile[]; notes: string[]; warnings: string[] } {
  const listed = [
    ...used.filter(hasCategories),
    ...(label && classes && label.name !== NO_COLUMN ? [label] : []),
  ]
  const rare = listed.filter((column) => countRarest(column, groups) < RARE_ROWS)
  const note = `the manifests list the values of ${formatNames(listed)}, which every node and the cluster will see`
  const warning = `some listed values of ${formatNames(rare)} occur in fewer than ${RARE_ROWS} ${groups.length > 0 ? 'rows or groups' : 'rows'} and may point to a person; before you share the manifests, merge them in the data or start again with --ignore`
  return {
    columns: listed,
    notes: listed.length > 0 ? [note] : [],
    warnings: rare.length > 0 ? [warning] : [],
  }
}

/** Many rows of one patient do not make a value common. */
function countRarest({ values, cells, missing }: Profile, groups: readonly Profile[]): number {
  const owners = new Map<string, Set<string>>()
  for (const [node, first] of groups.length > 0 ? cells.entries() : [])
    for (const [row, text] of first.entries()) {
      const known = owners.get(text) ?? new Set()
      if (known.size < RARE_ROWS && !missing.has(text))
        owners.set(text, known.add([node, ...groups.map((group) => group.cells[node]?.[row])].join('\0')))
    }
  return Math.min(...values.values(), ...[...owners.values()].map(({ size }) => size))
}
