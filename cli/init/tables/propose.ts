// Brings the files' cells into the form that the model gets, by filters, conversions and tags, and proposes manifests for that.
import { convertCells } from '#data-readers/cells/convert.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { describeBuiltIn } from '../model/describe-built-in.ts'
import type { Proposal } from '../proposal.ts'
import { type Request, type Settings, withSettings } from '../settings.ts'
import { filterRows, markKept } from '../files/filter-rows.ts'
import { describeLongTable, findLongColumns, type LongColumns, sortByTag } from './long-table.ts'
import type { Signature } from '../columns/match-model.ts'
import { listNames, type Profile, profileColumns } from '../columns/profile.ts'
import { proposeForTables, type Tables } from '../columns/propose.ts'
import { proposeQuality, QUALITY_NAME } from '../columns/quality.ts'
import type { ColumnTable } from '#data-readers/cells/table.ts'
import { withoutUnits } from '#data-readers/cells/units.ts'
import { withMadeUpLabel } from '../columns/made-up-label.ts'

const profile = ({ nodes, test }: Tables): Profile[] => profileColumns([...nodes.values()], test)

function mapTables(data: Tables, change: (table: ColumnTable) => ColumnTable): Tables {
  const nodes = new Map([...data.nodes].map(([node, table]) => [node, change(table)]))
  return { ...data, nodes, test: data.test && change(data.test) }
}

export function proposeForFiles(data: Tables, request: Request, model: Signature | undefined): Proposal {
  const columns = isPlain(data, request) ? [] : profile(data)
  const long = findLongColumns(columns, request.label, request.given.settings)
  const quality = findQuality(columns, long, request)
  const guessed: Settings = quality?.where ? { where: quality.where } : {}
  const flags = {
    ...request,
    given: { ...request.given, settings: { ...guessed, ...request.given.settings } },
  }
  const proposal = long
    ? proposeForLongTable(data, { ...long, columns }, flags, model)
    : proposeForColumns(
        mapTables(data, (table) => filterRows(table, flags.given.settings)),
        flags,
        model,
      )
  const warnings = [...(quality ? [quality.warning] : []), ...proposal.warnings]
  const header = data.location.csv?.header && !request.given.settings.csv?.header
  const note = 'the header has two rows, so csv.header names the columns by their position; check it'
  return withSettings(
    {
      ...proposal,
      warnings,
      notes: [...(header ? [note] : []), ...noteFiltered(data, request.given.settings), ...proposal.notes],
    },
    { settings: guessed, removed: [] },
  )
}

function noteFiltered({ nodes, test }: Tables, settings: Settings): string[] {
  const describe = (tables: readonly ColumnTable[], rows: string): string[] => {
    const marks = tables.flatMap((table) => markKept(table, settings) ?? [])
    const count = marks.filter((isKept) => !isKept).length
    return marks.length > 0
      ? [`where leaves out ${count} of the ${marks.length} ${rows} that were examined`]
      : []
  }
  return [...describe([...nodes.values()], 'rows'), ...describe(test ? [test] : [], 'rows of the test set')]
}

/** Whether the names alone show that the table is wide and has no quality, which saves a pass over its values. */
function isPlain({ nodes }: Tables, { label, given }: Request): boolean {
  const names = [...nodes.values()].flatMap(({ columns }) => [...columns.keys()])
  const isWide = !given.settings.longForm && (label === undefined || names.includes(label))
  return isWide && !names.some((name) => QUALITY_NAME.test(name))
}

/** In a wide table without times, a quality is more likely that of a product. */
function findQuality(
  columns: readonly Profile[],
  long: LongColumns | undefined,
  { given, label = '', ignore = [] }: Request,
) {
  if (given.settings.where || given.removed.includes('where') || !columns.some(({ kind }) => kind === 'time'))
    return undefined
  const taken = new Set([label, ...ignore, long?.tag.name ?? '', long?.value.name ?? ''].map(toLooseName))
  return proposeQuality(
    columns.filter(({ name }) => !taken.has(toLooseName(name))),
    long ? 'long' : 'wide',
  )
}

export const convertTables = (data: Tables, { given }: Request): Tables =>
  mapTables(data, (table) => convertCells(table, given.settings))

export function proposeForColumns(data: Tables, flags: Request, model: Signature | undefined): Proposal {
  const converted = convertTables(data, flags)
  const proposal = flags.isLabelMadeUp
    ? withMadeUpLabel(converted, flags, (tables, request) => proposeForTables(tables, request, model))
    : proposeForTables(converted, flags, model)
  return model ? proposal : describeBuiltIn(proposal, converted.nodes.values())
}

function proposeForLongTable(
  data: Tables,
  { columns, ...long }: LongColumns & { readonly columns: readonly Profile[] },
  flags: Request,
  model: Signature | undefined,
): Proposal {
  const { settings } = flags.given
  const wide = mapTables(data, (table) => withoutUnits(sortByTag(table, long, settings)))
  const tags = profile(wide).filter(({ values }) => values.size > 1)
  const { order, fields, note } = describeLongTable(columns, long, {
    ...flags,
    settings,
    tags: listNames(tags),
  })
  const proposal = proposeForColumns({ ...wide, order }, flags, model)
  // The gaps between readings say nothing about those between steps.
  for (const { window } of proposal.model.fields.inputs ?? []) delete window?.maximumGapSeconds
  return withSettings({ ...proposal, notes: [note, ...proposal.notes] }, { settings: fields, removed: [] })
}
