// Proposes manifests for tables, after filtering, converting and pivoting their cells as the nodes will.
import { convertCells } from '#data-readers/cells/convert.ts'
import type { ColumnTable } from '#data-readers/cells/table.ts'
import { withoutUnits } from '#data-readers/cells/units.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { explainSubject, TIME_ROLE, toRole } from '../columns/list-roles.ts'
import type { ModelPorts } from '../columns/match-model.ts'
import { listNames, type Profile, profileColumns, type RowProfile } from '../columns/profile.ts'
import { proposeForColumns } from '../columns/propose.ts'
import { proposeQuality, QUALITY_NAME } from '../columns/quality.ts'
import { type ProfiledSource, profileTables, type Tables } from '../columns/source.ts'
import type { Target } from '../columns/target.ts'
import { explain, note, type Remark, set } from '../decisions.ts'
import { filterRows, markKept } from '../files/filter-rows.ts'
import { extend, type Proposal, type Step } from '../proposal.ts'
import { applySettings, type Request, type Settings } from '../settings.ts'
import { describeLongTable, findLongColumns, type LongColumns, sortByTag } from './long-table.ts'

interface Goal {
  /** The inputs and outputs of the user's model. */
  readonly model?: ModelPorts | undefined
  readonly target?: Target | undefined
}

const profile = ({ nodes, test }: Tables): RowProfile[] => profileColumns([...nodes.values()], test)

function mapTables(data: Tables, change: (table: ColumnTable) => ColumnTable): Tables {
  const nodes = new Map([...data.nodes].map(([node, table]) => [node, change(table)]))
  return { ...data, nodes, test: data.test && change(data.test) }
}

export function proposeForFiles(data: Tables, request: Request, { model, target }: Goal = {}): Proposal {
  const { given } = request
  const columns = isPlain(data, request) ? [] : profile(data)
  const long = findLongColumns(columns, request.label, given.settings)
  const quality = findQuality(columns, long, request)
  const settings = { ...(quality?.where && { where: quality.where }), ...given.settings }
  const flags = { ...request, given: { ...given, settings } }
  const { source, step } = long
    ? profileLongTable(data, { ...long, columns }, flags)
    : {
        source: profileTables(
          mapTables(data, (table) => convertCells(filterRows(table, settings), settings)),
        ),
        step: () => [],
      }
  const header = 'the header has two rows, so csv.header names the columns by their position'
  const decisions = [
    ...(data.location.csv?.header && !given.settings.csv?.header
      ? [note('files', header, { flag: 'check it' })]
      : []),
    ...noteFiltered(data, given.settings),
    ...(quality ? [quality.warning] : []),
    ...source.decisions,
  ]
  return extend(proposeForColumns({ ...source, target, decisions }, flags, model), step, ({ dataset }) =>
    applySettings(dataset, flags.given),
  )
}

function noteFiltered({ nodes, test }: Tables, settings: Settings): Remark[] {
  const describe = (tables: readonly ColumnTable[], rows: string): Remark[] => {
    const marks = tables.flatMap((table) => markKept(table, settings) ?? [])
    const count = marks.filter((isKept) => !isKept).length
    return marks.length > 0
      ? [note('where', `where leaves out ${count} of the ${marks.length} ${rows} that were examined`)]
      : []
  }
  return [...describe([...nodes.values()], 'rows'), ...describe(test ? [test] : [], 'rows of the test set')]
}

/** Whether the column names show that the table is wide and has no quality flag. If so, its values need no scan. */
function isPlain({ nodes }: Tables, { label, given }: Request): boolean {
  const names = [...nodes.values()].flatMap(({ columns }) => [...columns.keys()])
  const isWide = !given.settings.longForm && (label === undefined || names.includes(label))
  return isWide && !names.some((name) => QUALITY_NAME.test(name))
}

/** Finds a column that marks bad readings. It skips tables without times, where `quality` may rate a product. */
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

/** Pivots (time, tag, value) rows into one column per tag. The returned `step` makes the nodes pivot their data too. */
function profileLongTable(
  data: Tables,
  { columns, ...long }: LongColumns & { readonly columns: readonly RowProfile[] },
  flags: Request,
): { source: ProfiledSource; step: Step } {
  const { settings } = flags.given
  const wide = mapTables(data, (table) => withoutUnits(sortByTag(table, long, settings)))
  const tags = listNames(profile(wide).filter(({ values }) => values.size > 1))
  const { order, fields, remark } = describeLongTable(columns, long, { ...flags, settings, tags })
  const source = profileTables(mapTables(wide, (table) => convertCells(table, settings)))
  const { time, groupBy = [] } = order.fields
  const roles = columns.flatMap(({ name }) => {
    if (name === long.tag.name || name === long.value.name) return []
    if (name === time?.column || name === time?.timeOfDayColumn) return toRole(name, TIME_ROLE)
    return toRole(
      name,
      groupBy.includes(name)
        ? explainSubject(false)
        : { choice: 'left out', evidence: 'neither the tag nor the value of a long table' },
    )
  })
  const withoutRows = ({ cells: _cells, testCells: _testCells, ...column }: RowProfile): Profile => column
  return {
    source: {
      ...source,
      order,
      columns: source.columns.map(withoutRows),
      decisions: [remark, ...roles, ...source.decisions],
    },
    step: ({ dataset, model: { inputs = [] } }) => [
      ...applySettings(dataset, { settings: fields, removed: [] }),
      // Remove the gap limit: it was derived from the raw readings, but the window consists of time steps.
      ...inputs.flatMap(({ window }, at) =>
        window
          ? [
              set(`model.inputs.${at}.window.maximumGapSeconds`, undefined),
              explain(`model.inputs.${at}.window`, `A sample is the last ${window.rows} steps.`),
            ]
          : [],
      ),
    ],
  }
}
