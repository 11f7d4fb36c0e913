// Reads the cells of the user's tables, within a budget of memory.
import { readColumnTable } from '#data-readers/cells/read-cells.ts'
import type { ColumnTable } from '#data-readers/cells/table.ts'
import { withoutUnits } from '#data-readers/cells/units.ts'
import type { Tables } from '../columns/source.ts'
import type { Settings } from '../settings.ts'
import type { Source } from '../sources.ts'
import { locateTables, type Location } from './locate.ts'
import { findTwoRowHeader } from './two-row-header.ts'

/** For all nodes together. The first cells show order and groups, and the counted ones show the categories. */
const BUDGET = { kept: 1_000_000, counted: 10_000_000 }
export const MAX_SPLIT_CELLS = 10_000_000
/** The settings that find the cells in a file. */
export const FILE_FIELDS = ['files', 'csv', 'sheet', 'sqlite', 'rename'] as const

interface Reading {
  readonly sources: ReadonlyMap<string, Source>
  readonly test?: Source | undefined
  readonly label?: string | undefined
  readonly settings?: Settings
  readonly isSplit?: boolean
}

export async function readTables(
  name: string,
  { sources, test, label, settings = {}, isSplit = false }: Reading,
): Promise<Tables & { readonly location: Location }> {
  const all = [...sources.values()]
  const given = Object.entries(settings).filter(
    ([field]) => field === 'hostPath' || FILE_FIELDS.some((each) => each === field),
  )
  const located: Location = {
    ...(await locateTables(name, all, label, 'sqlite' in settings)),
    ...Object.fromEntries(given),
  }
  if (test?.isDirectory && (isSplit || located.files === undefined))
    throw new Error(`--test ${test.path}: the nodes have one file each, so the test set must be a file too`)
  const shared = { kept: BUDGET.kept / sources.size, counted: BUDGET.counted / sources.size }
  const budget = isSplit ? { kept: MAX_SPLIT_CELLS, counted: MAX_SPLIT_CELLS } : shared
  const plain = { label, budget, expandsArrays: isSplit }
  const header = await findTwoRowHeader(test ? [...all, test] : all, { ...located, ...plain })
  const location = { ...located, ...(header && { csv: { ...located.csv, ...header } }) }
  const read = async (source: Source): Promise<ColumnTable> =>
    withoutUnits(await readColumnTable(source, { ...location, ...plain }))
  const nodes = new Map<string, ColumnTable>()
  for (const [node, source] of sources) nodes.set(node, await read(source))
  return { location, nodes, test: test && (await read(test)) }
}
