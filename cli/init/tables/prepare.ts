// Reads the user's tables, and returns the proposal with the data files of its folder.
import { basename, join, resolve } from 'node:path'
import { sum } from '#lib/sum.ts'
import type { InitFlags } from '../flags.ts'
import { buildModel } from '../model/build-model.ts'
import { describeBuiltIn } from '../model/describe-built-in.ts'
import type { Proposal } from '../proposal.ts'
import { checkSplit, findSource, nameSources, type Source } from '../sources.ts'
import type { Entry } from '../write-folder.ts'
import { getTableExtension, locateTables } from './locate.ts'
import { readSignature } from './match-model.ts'
import { proposeForTables, type Tables } from './propose.ts'
import { readTable } from './read-table.ts'
import { formatCsv, splitByColumn, splitEvenly } from './split.ts'
import type { Table } from './table.ts'
import { withoutUnits } from './units.ts'
import { proposeForLog } from './long-form.ts'

export interface Prepared {
  readonly proposal: Proposal
  readonly entries: readonly Entry[]
  /** Whether a part of the data was not read. */
  readonly isPartial?: boolean
}

/** For all nodes together. The first cells show order and groups, and the counted ones show the categories. */
const BUDGET = { kept: 1_000_000, counted: 10_000_000 }
const MAX_SPLIT_CELLS = 10_000_000

export async function prepareTables(
  name: string,
  flags: InitFlags,
  model: Uint8Array | undefined,
): Promise<Prepared> {
  const sources = nameSources(await Promise.all(flags.data.map(findSource)))
  const test = flags.test === undefined ? undefined : await findSource(flags.test)
  const isSplit = flags.splitBy !== undefined || (flags.nodes ?? 1) > 1
  checkSplit(flags, sources, 'table')
  const data = await readTables(name, { sources, test, label: flags.label, sheet: flags.sheet, isSplit })
  const propose = (tables: Tables): Proposal =>
    model
      ? proposeForTables(tables, flags, readSignature(model))
      : describeBuiltIn(proposeForTables(tables, flags), tables.nodes.values())
  const extension = test?.isDirectory === false ? getTableExtension(test.path) : ''
  const testLink = test ? [{ path: `test${extension}`, target: resolve(test.path) }] : []
  const isPartial = [...data.nodes.values(), data.test].some((table) => table?.isPartial)
  if (!isSplit) {
    const links = [...sources].map(([node, { path, isDirectory }]) => ({
      path: join('data', node, isDirectory ? '' : basename(data.location.hostPath)),
      target: resolve(path),
    }))
    return {
      proposal: proposeForLog(data, flags.label, propose) ?? propose(data),
      entries: [...links, ...testLink],
      isPartial,
    }
  }
  const location = { hostPath: `/srv/tributary/${name}/samples.csv` }
  const { proposal, nodes } = split({ ...data, location }, flags, propose)
  const files = [...nodes].map(([node, table]) => ({
    path: join('data', node, 'samples.csv'),
    content: formatCsv(table),
  }))
  return { proposal, entries: [...files, ...testLink], isPartial }
}

interface Request {
  readonly sources: ReadonlyMap<string, Source>
  readonly test?: Source | undefined
  readonly label?: string | undefined
  readonly sheet?: string | undefined
  readonly isSplit?: boolean
}

export async function readTables(
  name: string,
  { sources, test, label, sheet, isSplit }: Request,
): Promise<Tables> {
  const location = { ...(await locateTables(name, [...sources.values()], label)), ...(sheet && { sheet }) }
  if (test?.isDirectory && (isSplit === true || location.files === undefined))
    throw new Error(`--test ${test.path}: the nodes have one file each, so the test set must be a file too`)
  const shared = { kept: BUDGET.kept / sources.size, counted: BUDGET.counted / sources.size }
  const budget = isSplit ? { kept: MAX_SPLIT_CELLS, counted: MAX_SPLIT_CELLS } : shared
  const options = { ...location, label, budget, expandsArrays: isSplit === true }
  const nodes = new Map<string, Table>()
  for (const [node, source] of sources) nodes.set(node, withoutUnits(await readTable(source, options)))
  return {
    location,
    nodes,
    test: test && withoutUnits(await readTable(test, { ...options, budget: shared })),
  }
}

function split(data: Tables, flags: InitFlags, propose: (tables: Tables) => Proposal) {
  const { splitBy, nodes: count = 1 } = flags
  const [whole] = [...data.nodes.values()] as [Table]
  if (whole.isPartial)
    throw new Error(
      `the table has more than ${MAX_SPLIT_CELLS} cells, which is too large to split; pass one file per node`,
    )
  if (splitBy !== undefined) {
    const nodes = splitByColumn(whole, splitBy)
    const proposal = propose({ ...data, nodes })
    const note = `the nodes are named after the values of ${JSON.stringify(splitBy)}, which kept runs and reports will show; to hide them, rename the directories in data/`
    return { nodes, proposal: { ...proposal, notes: [...(whole.notes ?? []), ...proposal.notes, note] } }
  }
  // The groups and times of the whole table decide how it is split.
  const proposal = propose(data)
  const nodes = splitEvenly(whole, count, proposal)
  const rows = new Map([...nodes].map(([node, table]) => [node, table.rows]))
  return { nodes, proposal: { ...proposal, rows } }
}

export function buildTableModel({ task, rows, model }: Proposal): Uint8Array {
  const [{ columns = [], window } = {}] = model.fields.inputs ?? []
  const [{ column, classes } = {}] = model.fields.outputs ?? []
  const widths = columns.map(({ categories, size }) => categories?.length ?? size ?? 1)
  const label = classes ? -1 : columns.findIndex(({ name }) => name === column)
  return buildModel({
    task,
    inputs: sum(widths),
    outputs: classes?.length ?? 1,
    rows: sum(rows.values()),
    window: window && { rows: window.rows, ...(label >= 0 && { labelInput: sum(widths.slice(0, label)) }) },
  })
}
