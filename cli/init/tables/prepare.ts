// Reads the user's tables, and returns the proposal with the data files of its folder.
import { basename, join, resolve } from 'node:path'
import { quote } from '#data-readers/table/diagnosis.ts'
import { sum } from '#util/sum.ts'
import { describeSums, findSums } from '#simulation/signs/values.ts'
import { buildModel } from '../model/build-model.ts'
import type { ModelChoice } from '../model/choose-model.ts'
import type { DatasetFields, Proposal } from '../proposal.ts'
import { type Request, withSettings } from '../settings.ts'
import { checkSplit, findSource, nameSources } from '../sources.ts'
import type { Entry } from '../write-folder.ts'
import { getTableExtension, type Location } from '../files/locate.ts'
import { readSignature } from '../columns/match-model.ts'
import type { Tables } from '../columns/propose.ts'
import { countGroups } from '../columns/scales.ts'
import { formatCsv, splitByColumn, splitEvenly } from './split.ts'
import type { ColumnTable } from '#data-readers/cells/table.ts'
import { proposeForFiles } from './propose.ts'
import { FILE_FIELDS, MAX_SPLIT_CELLS, readTables } from '../files/read.ts'
import { readEventLog } from '../events/log.ts'
import { linkLog } from '../events/propose.ts'
import { proposeWithEvents } from '../events/tables.ts'

export interface Prepared {
  readonly proposal: Proposal
  readonly entries: readonly Entry[]
  /** Whether a part of the data was not read. */
  readonly isPartial?: boolean
  /** Replaces the usual next steps. */
  readonly listSteps?: (folder: string) => string[]
}

export type Prepare = (name: string, request: Request, model: Uint8Array | undefined) => Promise<Prepared>

export async function prepareTables(
  name: string,
  flags: Request,
  model: Uint8Array | undefined,
): Promise<Prepared> {
  const sources = nameSources(await Promise.all(flags.data.map(findSource)))
  const test = flags.test === undefined ? undefined : await findSource(flags.test)
  const isSplit = flags.splitBy !== undefined || (flags.nodes ?? 1) > 1
  checkSplit(flags, sources, 'table')
  if ((flags.given.settings.labelColumns?.length ?? 0) > 1)
    throw new Error(
      '--set labelColumns: init predicts one column of a table; docs/guides/recipes.md has manifests for several',
    )
  const settings = { ...(flags.sheet && { sheet: flags.sheet }), ...flags.given.settings }
  const data = await readTables(name, { sources, test, label: flags.label, settings, isSplit })
  const signature = model && readSignature(model)
  const log = await readEventLog(name, flags)
  const propose = (tables: Tables): Proposal => {
    const forRequest = (request: Request) =>
      withSettings(proposeForFiles(tables, request, signature), flags.given)
    return log ? proposeWithEvents({ name, log, data: tables }, flags, forRequest) : forRequest(flags)
  }
  const extension = test?.isDirectory === false ? getTableExtension(test.path) : ''
  const testLink = test ? [{ path: `test${extension}`, target: resolve(test.path) }] : []
  const isPartial = [...data.nodes.values(), data.test].some((table) => table?.isPartial)
  // A log must lie beside a directory of readings, not in it.
  const links = [...sources].map(([node, { path, isDirectory }]) => ({
    path: join('data', node, isDirectory && !log ? '' : basename(data.location.hostPath)),
    target: resolve(path),
  }))
  const { proposal, entries } = isSplit
    ? split(name, data, { flags, propose, testLink })
    : { proposal: propose(data), entries: [...links, ...testLink] }
  const dirs = [...[...proposal.rows.keys()].map((node) => join('data', node)), ...testLink.map(() => '')]
  return { proposal, entries: [...entries, ...(log ? linkLog(log, dirs) : [])], isPartial }
}

/** The nodes' parts are plain CSV files, so they keep only the original's delimiter, decimal mark and names of tags. */
function describeParts(
  fields: DatasetFields,
  { csv: { decimal, delimiter } = {}, rename }: Location,
  whole: ColumnTable,
): DatasetFields {
  const csv = {
    ...(decimal && { decimal }),
    ...(delimiter && delimiter === whole.delimiter && { delimiter }),
  }
  return {
    ...Object.fromEntries(Object.entries(fields).filter(([field]) => !FILE_FIELDS.includes(field))),
    ...(Object.keys(csv).length > 0 && { csv }),
    ...(fields.longForm && rename && { rename }),
  }
}

function split(
  name: string,
  data: Tables,
  {
    flags,
    propose,
    testLink,
  }: { flags: Request; propose: (tables: Tables) => Proposal; testLink: readonly Entry[] },
): Prepared {
  const [whole] = [...data.nodes.values()] as [ColumnTable]
  const rewritesTest = FILE_FIELDS.some((field) => field !== 'files' && field in data.location)
  if (whole.isPartial || (rewritesTest && data.test?.isPartial))
    throw new Error(
      `the table has more than ${MAX_SPLIT_CELLS} cells, which is too large to split; pass one file per node`,
    )
  const { proposal, nodes } = splitRows(
    { ...data, location: { hostPath: `/srv/tributary/${name}/samples.csv` } },
    flags,
    propose,
  )
  const fields = describeParts(proposal.dataset.fields, data.location, whole)
  const files = [...nodes].map(([node, table]) => ({
    path: join('data', node, basename(fields.hostPath ?? '')),
    content: formatCsv(table),
  }))
  const test = data.test && rewritesTest ? [{ path: 'test.csv', content: formatCsv(data.test) }] : testLink
  // Once the rows are dealt, no node has the rows of a sum.
  const sums = [...whole.columns].map(([title, { first }]) => {
    return [
      `column ${quote(title)}`,
      findSums(first.length, (row) => Number(first[row]?.replace(',', '.'))),
    ] as const
  })
  const warnings = [...proposal.warnings, ...describeSums(new Map(sums))]
  return {
    proposal: { ...proposal, warnings, dataset: { ...proposal.dataset, fields } },
    entries: [...files, ...test],
  }
}

function splitRows(
  data: Tables,
  { splitBy, nodes: count = 1, events }: Request,
  propose: (tables: Tables) => Proposal,
) {
  const [whole] = [...data.nodes.values()] as [ColumnTable]
  if (splitBy !== undefined) {
    // The column may name the machines of the log.
    const nodes = splitByColumn(whole, splitBy, events !== undefined)
    const proposal = propose({ ...data, nodes })
    const note = `the nodes are named after the values of ${JSON.stringify(splitBy)}, which kept runs and reports will show; to hide them, rename the directories in data/`
    return { nodes, proposal: { ...proposal, notes: [...(whole.notes ?? []), ...proposal.notes, note] } }
  }
  // The groups and times of the whole table decide how it is split.
  const proposal = propose(data)
  const nodes = splitEvenly(whole, count, proposal)
  const rows = new Map([...nodes].map(([node, table]) => [node, table.rows]))
  const groups = countGroups(nodes, proposal.dataset.fields.groupBy)
  return { nodes, proposal: { ...proposal, rows, groups } }
}

export function buildTableModel({ task, rows, model }: Proposal, choice: ModelChoice): Uint8Array {
  const [{ columns = [], window } = {}] = model.fields.inputs ?? []
  const [{ column, classes } = {}] = model.fields.outputs ?? []
  const widths = columns.map(({ categories, size }) => categories?.length ?? size ?? 1)
  const label = classes ? -1 : columns.findIndex(({ name }) => name === column)
  return buildModel({
    task,
    isLinear: choice !== 'network',
    inputs: sum(widths),
    outputs: classes?.length ?? 1,
    rows: sum(rows.values()),
    window: window && {
      rows: window.rows,
      ...(label >= 0 && choice !== 'trees' && { labelInput: sum(widths.slice(0, label)) }),
    },
  })
}
