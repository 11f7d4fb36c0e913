// Reads the user's tables, and returns the proposal with the data files of its folder.
import { basename, join, resolve } from 'node:path'
import type { ColumnTable } from '#data-readers/cells/table.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { describeSums, findSums } from '#simulation/signs/values.ts'
import { countGroups } from '../columns/groups.ts'
import { readModelPorts } from '../columns/match-model.ts'
import type { Tables } from '../columns/source.ts'
import { type DatasetFields, type Decision, note, set, setFields, warn } from '../decisions.ts'
import { getTableExtension } from '../files/locate.ts'
import { FILE_FIELDS, MAX_SPLIT_CELLS, readTables } from '../files/read.ts'
import type { Labeler, Prepared } from '../prepared.ts'
import { extend, type Proposal, toDraft } from '../proposal.ts'
import type { Request } from '../settings.ts'
import { checkSplit, findSource, nameSources } from '../sources.ts'
import type { Entry } from '../write-folder.ts'
import { proposeForFiles } from './propose.ts'
import { formatCsv, splitByColumn, splitEvenly } from './split.ts'

export async function prepareTables(
  name: string,
  flags: Request,
  model: Uint8Array | undefined,
  labeler?: Labeler,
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
  const ports = model && readModelPorts(model)
  const propose = (tables: Tables): Proposal => {
    const { request = flags, target, step = () => [] } = labeler?.plan(tables, flags) ?? {}
    return extend(proposeForFiles(tables, request, { model: ports, target }), step)
  }
  const extension = test?.isDirectory === false ? getTableExtension(test.path) : ''
  const testLink = test ? [{ path: `test${extension}`, target: resolve(test.path) }] : []
  const isPartial = [...data.nodes.values(), data.test].some((table) => table?.isPartial)
  // A log must lie beside a directory of readings, not in it.
  const links = [...sources].map(([node, { path, isDirectory }]) => ({
    path: join('data', node, isDirectory && !labeler ? '' : basename(data.location.hostPath)),
    target: resolve(path),
  }))
  const { proposal, entries } = isSplit
    ? split(name, data, { flags, propose, testLink })
    : { proposal: propose(data), entries: [...links, ...testLink] }
  const dirs = [...[...proposal.rows.keys()].map((node) => join('data', node)), ...testLink.map(() => '')]
  return { proposal, entries: [...entries, ...(labeler?.link(dirs) ?? [])], isPartial }
}

/** The nodes' parts are plain CSV files, so they keep only the original's delimiter, decimal mark and names of tags. */
function describeParts(
  { longForm }: DatasetFields,
  { csv: { decimal, delimiter } = {}, rename }: DatasetFields,
  whole: ColumnTable,
): Decision[] {
  const csv = {
    ...(decimal && { decimal }),
    ...(delimiter && delimiter === whole.delimiter && { delimiter }),
  }
  return [
    ...FILE_FIELDS.map((field) => set(`dataset.${field}`, undefined)),
    ...setFields('dataset', { ...(Object.keys(csv).length > 0 && { csv }), ...(longForm && { rename }) }),
  ]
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
  const { dataset } = toDraft(proposal)
  const files = [...nodes].map(([node, table]) => ({
    path: join('data', node, basename(dataset.hostPath ?? '')),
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
  const warnings = describeSums(new Map(sums)).map((text) => warn('sums', text))
  return {
    proposal: extend(proposal, () => [...describeParts(dataset, data.location, whole), ...warnings]),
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
    const evidence = `the nodes are named after the values of ${JSON.stringify(splitBy)}, which kept runs and reports will show`
    const notes = [
      ...(whole.notes ?? []).map((text) => note('files', text)),
      note(splitBy, evidence, { flag: 'to hide them, rename the directories in data/' }),
    ]
    return { nodes, proposal: extend(propose({ ...data, nodes }), () => notes) }
  }
  // The groups and times of the whole table decide how it is split.
  const proposal = propose(data)
  const draft = toDraft(proposal)
  const nodes = splitEvenly(whole, count, draft)
  const measure = (read: (table: ColumnTable) => number) =>
    new Map([...nodes].map(([node, table]) => [node, read(table)]))
  const { groupBy } = draft.dataset
  const listKeys = ({ columns }: ColumnTable) =>
    (groupBy ?? []).map((name) => ({ cells: [columns.get(name)?.first ?? []] }))
  const groups = groupBy && measure((table) => countGroups(listKeys(table))[0] ?? 0)
  return { nodes, proposal: { ...proposal, rows: measure(({ rows }) => rows), groups } }
}
