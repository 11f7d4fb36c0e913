// Finds nodes that write a column's classes or categories differently, such as yes and no against 1 and 0, and
// a test set in another unit. The signs compare the nodes' numbers with each other.
import { normalizeClass } from '#data-readers/table/classes.ts'
import { DistantNodes } from '#federation/coordinator/summary/distant-nodes.ts'
import type { Moments } from '#federation/coordinator/summary/moments.ts'
import { formatList } from '#util/text/shorten.ts'
import { type Remark, warn } from '../decisions.ts'
import { formatCells, formatNames, type Profile } from './profile.ts'

interface Part {
  readonly names: readonly string[]
  readonly values: ReadonlySet<string>
}

const TEST_SET = 'the test set'
const MAP_VALUES = `map them with --set 'columns=[{name: COLUMN, values: [{text: "OLD", value: "NEW"}]}]', and let clients send the new ones`

/** @param nodes the names of the nodes, in the order of the column's tables */
export function warnOfDisagreement(
  column: Profile,
  nodes: readonly string[],
  isLabel: boolean,
  advise: (column: string) => string = () => MAP_VALUES,
): Remark[] {
  const texts = [...column.values.keys()].filter((text) => !column.markers?.includes(text))
  const spellings = new Map(texts.map((text) => [normalizeClass(text), text]))
  const parts = column.counts.map((counts, at) => ({
    names: [nodes[at] ?? TEST_SET],
    values: new Set([...counts.keys()].flatMap((text) => spellings.get(normalizeClass(text)) ?? [])),
  }))
  // A test set may have the spellings of all nodes, so it joins them only after they were compared.
  const ofNodes = joinOverlapping(parts.slice(0, nodes.length))
  const [first, second] = ofNodes.length > 1 ? ofNodes : joinOverlapping(parts)
  // A single category on a node usually describes that node.
  if (!first || !second || (!isLabel && [first, second].some(({ values }) => values.size < 2))) return []
  const describe = ({ names, values }: Part): string =>
    `${formatList(names, 3)}: ${formatCells([...values].slice(0, 3))}`
  const evidence = `column ${formatNames([column])} has no ${isLabel ? 'class' : 'category'} that all data shares (${describe(first)}; ${describe(second)})`
  return [warn(column.name, evidence, { flag: `if these mean the same, ${advise(column.name)}` })]
}

function joinOverlapping(parts: readonly Part[]): Part[] {
  let joined: Part[] = []
  for (const part of parts.filter(({ values }) => values.size > 0)) {
    const same = [...joined.filter(({ values }) => !values.isDisjointFrom(part.values)), part]
    const union = {
      names: same.flatMap(({ names }) => names),
      values: new Set(same.flatMap(({ values }) => [...values])),
    }
    joined = [...joined.filter((other) => !same.includes(other)), union]
  }
  return joined
}

export function warnOfDistantTest(columns: readonly Profile[], nodes: number): Remark[] {
  const found = columns.filter(({ kind, counts, measure }) => {
    const test = kind === 'number' && counts.length > nodes ? measure()[nodes] : undefined
    const isDistant = (own: Moments): boolean => {
      const distant = new DistantNodes<0>()
      distant.add('node', 0, own)
      distant.add(TEST_SET, 0, test ?? own)
      return distant.list().size > 0
    }
    return test !== undefined && measure().slice(0, nodes).every(isDistant)
  })
  if (found.length === 0) return []
  const evidence = `the test set's values of ${formatNames(found)} lie far outside those of every node`
  return [warn(TEST_SET, evidence, { flag: 'if they are in another unit, convert the file' })]
}
