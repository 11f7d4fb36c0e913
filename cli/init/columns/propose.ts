// Proposes manifests for tables. It does no I/O.
import { isMissing } from '#data-readers/table/missing.ts'
import { sumBy } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import { type Commented, type DatasetFields, type ModelFields, type Proposal } from '../proposal.ts'
import {
  countValues,
  declareUnits,
  describeColumn,
  explainColumn,
  hasCategories,
  type Input,
} from './inputs.ts'
import { warnOfDisagreement, warnOfDistantTest } from './agreement.ts'
import { warnOfCopies } from './copies.ts'
import { describeListed, noteDoubts, warnOfMissing } from './doubts.ts'
import { findLargestGroup } from './largest-group.ts'
import type { Location } from '../files/locate.ts'
import { countScores, fitOutput, matchInputs, noteGuesses, type Signature } from './match-model.ts'
import { chooseWindow, findOrder, type Order } from './order.ts'
import { listNames, formatNames, type Profile, profileColumns, REASONS } from './profile.ts'
import { countGroups, measureScales, STANDARD_REASON } from './scales.ts'
import type { ColumnTable } from '#data-readers/cells/table.ts'
import { chooseTarget, findColumn, proposeScoring, type Target, type TargetFlags } from './target.ts'
import { withCalendar } from './calendar.ts'

export interface Tables {
  readonly nodes: ReadonlyMap<string, ColumnTable>
  readonly test?: ColumnTable | undefined
  readonly location: Location
  /** Set if the cells do not form rows, as for a long table, whose columns here are its tags. */
  readonly order?: Order
  /** Set if the cells were made up from descriptions, which omit rare and missing values. */
  readonly described?: {
    /** Why a column has no cells. */
    readonly kinds: ReadonlyMap<string, Profile['kind'] | undefined>
    readonly adviseMapping: (column: string) => string
  }
}

const MAX_WINDOW_VALUES = 32_768
const MAX_NAMES = 10
/** A survey needs 20 values on some node, after others were held out. */
const ENOUGH_VALUES = 40
const SPARSE_SHARE = 0.75

/** Throws a Question if a flag is needed. `model` is the signature of the user's model. */
export function proposeForTables(data: Tables, flags: TargetFlags, model?: Signature): Proposal {
  const tables = [...data.nodes.values(), ...(data.test ? [data.test] : [])]
  const profiles = profileColumns([...data.nodes.values()], data.test)
  const profiled = omitIgnored(profiles, flags)
  const ignored = profiles.filter((column) => !profiled.includes(column))
  const target = chooseTarget(profiled, flags, countScores(model))
  const { inputs, order, all } = chooseInputs(
    profiled.map((column) => withKnownKind(withDescribedKind(column, data), target, data, flags)),
    { target, flags, ignored, known: data.order },
    model,
  )
  const used = inputs.flatMap(({ columns }) => columns)
  const isSeries = target.task === 'forecast' || inputs.some(({ window }) => window)
  const label = target.task === 'anomalies' ? undefined : target.label
  const missing = declareMissing(used, label)
  const dropped = listDropped(all, [...used, ...(label ? [label] : [])], order, target)
  const compared = [
    ...new Set([...used, ...(label ? [label] : []), ...all.filter(({ kind }) => kind === 'time')]),
  ]
  const groups = profiles.filter(({ name }) => order.fields.groupBy?.includes(name))
  // The groups of a series are mostly machines, and made-up cells form no rows.
  const listed = describeListed(used, target, order.holdsOutGroups && !data.order ? groups : [])
  const proposal = {
    task: target.task,
    rows: new Map([...data.nodes].map(([name, { rows }]) => [name, rows])),
    groups: countGroups(data.nodes, order.fields.groupBy),
    largestGroup: data.order
      ? undefined
      : findLargestGroup(
          profiles.filter((column) => column.name !== label?.name),
          groups,
          flags,
        ),
    scales: measureScales(compared, [...data.nodes.values()]),
    dataset: {
      fields: {
        ...data.location,
        ...order.fields,
        ...missing.fields,
        ...declareColumns(compared, target, order),
      },
      comments: { ...order.comments, ...missing.comments },
    },
    model: describeModel(inputs, target, { tables, dropped, mayLack: data.described !== undefined }),
    campaign: proposeScoring(target, order, isSeries),
    notes: [
      ...new Set(tables.flatMap(({ notes = [] }) => notes)),
      ...dropped,
      ...noteGuesses(inputs),
      ...noteDoubts(used, label),
      ...listed.notes,
    ],
    warnings: [
      ...warnOfPartialReads(data),
      ...order.warnings,
      ...(data.order ? [] : warnOfCopies(compared, groups)),
      ...listed.columns.flatMap((column) =>
        warnOfDisagreement(column, [...data.nodes.keys()], column === label, data.described?.adviseMapping),
      ),
      ...warnOfDistantTest(compared),
      ...warnOfMissing(
        compared.filter(({ kind }) => kind !== 'time'),
        target,
      ),
      ...listed.warnings,
    ],
    doubt: order.doubt,
  }
  if (model) return fitOutput(proposal, model, target)
  return withCalendar(
    proposal,
    { order, columns: listNames(profiles), isDescribed: 'described' in data },
    flags.given,
  )
}

function omitIgnored(columns: readonly Profile[], { ignore = [], label, group }: TargetFlags): Profile[] {
  if (group !== undefined && group === label)
    throw new Error(`--group names the label ${label}; name the column of the patient, user or engine`)
  const ignored = new Set(ignore.map((name) => findColumn('--ignore', name, columns)))
  if (label !== undefined && ignored.has(findColumn('--label', label, columns)))
    throw new Error(`--ignore names the label ${label}; remove it there`)
  return columns.filter((column) => !ignored.has(column))
}

function withDescribedKind(column: Profile, { described }: Tables): Profile {
  const isWithheld = described && column.kind !== 'absent' && column.values.size < 2
  return isWithheld ? { ...column, kind: described.kinds.get(column.name) ?? 'withheld' } : column
}

/** Marks what the settings say about a column, and a column whose scale no survey could learn. */
function withKnownKind(
  column: Profile,
  { label, task }: Target,
  { order }: Tables,
  flags: TargetFlags,
): Profile {
  const { weightColumn, where = {} } = flags.given?.settings ?? {}
  if (column === label || column.kind === 'absent') return column
  if (column.name === weightColumn) return { ...column, kind: 'weight' }
  if (Object.hasOwn(where, column.name) && column.values.size === 1) return { ...column, kind: 'constant' }
  if (isCodeNa(column))
    return {
      ...column,
      values: new Map([...column.values, ['NA', column.missing.get('NA') ?? 0]]),
      missing: new Map([...column.missing].filter(([text]) => text !== 'NA')),
    }
  const needsLabel = (task === 'classification' || task === 'regression') && !order
  return isSparse(column, needsLabel ? label : undefined, flags.nodes)
    ? { ...column, kind: 'sparse' }
    : column
}

/** Among codes of two capitals, NA is one more, as for Namibia. If it is missing after all, an input loses nothing. */
function isCodeNa({ kind, values, missing }: Profile): boolean {
  return (
    kind === 'category' && missing.has('NA') && [...values.keys()].every((text) => /^[A-Z]{2}$/.test(text))
  )
}

/** With `label`, only the rows that have one count, because nodes skip the others. */
function isSparse({ kind, values, cells, missing }: Profile, label: Profile | undefined, parts = 1): boolean {
  const mayBeInput = kind === 'number' || (kind === 'text' && values.size < ENOUGH_VALUES)
  if (!mayBeInput || missing.size === 0) return false
  return cells.every((first, node) => {
    const used = first.filter((_, row) => !label?.missing.has(label.cells[node]?.[row] ?? ''))
    const present = used.filter((text) => !missing.has(text)).length
    return present < Math.min(ENOUGH_VALUES * parts, SPARSE_SHARE * used.length)
  })
}

function chooseInputs(
  columns: readonly Profile[],
  {
    target,
    flags,
    ignored,
    known,
  }: { target: Target; flags: TargetFlags; ignored: Profile[]; known: Order | undefined },
  model: Signature | undefined,
): { inputs: Input[]; order: Order; all: Profile[] } {
  const isForecast = target.task === 'forecast'
  const others = columns.filter((column) => column !== target.label && column.kind !== 'absent')
  const { group, nodes, splitBy, epsilon, given: { settings } = { settings: {} } } = flags
  const label = target.task === 'anomalies' ? undefined : target.label
  const attempt = (isSeries: boolean): ReturnType<typeof chooseInputs> => {
    const order =
      known ?? findOrder(others, { isSeries, label, group, nodes, splitBy, epsilon, settings, ignored })
    const all = columns.map((column) => withRole(column, order))
    const choices = listChoices(all, target, order)
    if (model) return { order, all, inputs: matchInputs(model.inputs, choices, isForecast) }
    const [chosen = []] = choices
    const dropped = (): string[] =>
      listDropped(
        all.filter((column) => column !== target.label),
        [],
        order,
        target,
      )
    if (chosen.length === 0)
      throw new Error(`no column can be an input: ${dropped().join('; ') || 'the label is the only one'}`)
    const window = isForecast && { window: { rows: 0, order: 'RowsFirst' as const } }
    return { order, all, inputs: [{ columns: chosen, encoding: 'oneHot', ...window }] }
  }
  const first = attempt(isForecast || model?.inputs.some(({ shape }) => shape.length === 2) === true)
  const { inputs, order, all } =
    isForecast || first.inputs.some(({ window }) => window) || !model ? first : attempt(false)
  return { order, all, inputs: inputs.map((input) => withWindow(input, order)) }
}

/** A column that the user has named as the time may look like any other. */
function withRole(column: Profile, { fields, omitted }: Order): Profile {
  if (column.name === fields.time?.column) return { ...column, kind: 'time' }
  return omitted.includes(column) && column.kind !== 'identifier' ? { ...column, kind: 'subject' } : column
}

/** A window of 0 rows is free to choose. */
function withWindow(input: Input, order: Order): Input {
  const { window, columns } = input
  if (!window) return input
  const chosen = chooseWindow(order, Math.floor(MAX_WINDOW_VALUES / countValues(columns, 'index')))
  return { ...input, window: { ...window, ...chosen, ...(window.rows > 0 && { rows: window.rows }) } }
}

/** Lists the sets of columns that a model may take, the most sensible first. */
function listChoices(all: readonly Profile[], { task, label }: Target, { fields }: Order): Profile[][] {
  const isForecast = task === 'forecast'
  const groups = new Set(fields.groupBy)
  const select = (accept: (column: Profile) => boolean): Profile[] =>
    all.filter((column) =>
      column === label
        ? isForecast && column.isNumeric
        : accept(column) && !(isForecast && hasCategories(column)),
    )
  const isUseful = ({ kind, name }: Profile): boolean =>
    (kind === 'number' || kind === 'category') && !groups.has(name)
  return [
    select(isUseful),
    select((column) => isUseful(column) || (column.kind === 'constant' && column.isNumeric)),
    select((column) => isUseful(column) && !hasCategories(column)),
    select(
      ({ kind, isNumeric }) => kind !== 'absent' && kind !== 'weight' && (isNumeric || kind === 'category'),
    ),
    select(() => false),
  ].filter((columns, at) => at === 0 || columns.length > 0)
}

function listDropped(
  all: readonly Profile[],
  used: readonly Profile[],
  { fields }: Order,
  { label }: Target,
): string[] {
  const { time, groupBy = [] } = fields
  const kept = new Set([...listNames(used), time?.column, time?.timeOfDayColumn, ...groupBy])
  const dropped = all.filter(({ name }) => !kept.has(name))
  const byReason = Map.groupBy(dropped, (column) =>
    column === label ? 'anomalies need no label' : REASONS[column.kind],
  )
  return [...byReason].map(([reason, columns]) => `left out ${formatNames(columns)}: ${reason}`)
}

/** Without times, a window would span the rows that lack a label. Under a rule, these rows keep their place. */
function declareColumns(used: readonly Profile[], { task, label }: Target, { fields }: Order): DatasetFields {
  const declared = declareUnits(used)
  if (task !== 'forecast' || fields.time || !label || label.missing.size === 0 || label.unit) return declared
  return { columns: [...(declared.columns ?? []), { name: label.name }] }
}

/** Nodes skip only a few rows without a label, unless the data set declares their cells as missing. */
function declareMissing(used: readonly Profile[], label: Profile | undefined): Commented<DatasetFields> {
  const unusual = used.flatMap(({ missing }) => [...missing.keys()].filter((text) => !isMissing(text)))
  const missing = [...new Set([...unusual, ...(label?.missing.keys() ?? [])])]
  const comment = 'These cells stand for a missing value. Rows without a label are skipped.'
  return missing.length > 0
    ? { fields: { missing }, comments: { missing: comment } }
    : { fields: {}, comments: {} }
}

function describeModel(
  inputs: readonly Input[],
  target: Target,
  found: { tables: readonly ColumnTable[]; dropped: readonly string[]; mayLack: boolean },
): Commented<ModelFields> {
  const { tables, dropped } = found
  const rows = sumBy(tables, (table) => table.rows)
  const isPartial = found.mayLack || tables.some((table) => table.isPartial)
  const comments: Record<string, string> = {
    inputs: [STANDARD_REASON, ...dropped.map((text) => `L${text.slice(1)}.`)].join('\n'),
    outputs: target.reason,
  }
  for (const [at, { columns, window }] of inputs.entries()) {
    if (window)
      comments[`inputs.${at}.window`] =
        `A sample is the last ${window.rows} rows${window.maximumGapSeconds ? ', unless one is missing' : ''}.`
    for (const [place, column] of columns.entries()) {
      const text = explainColumn(column, rows)
      if (text !== undefined) comments[`inputs.${at}.columns.${place}`] = text
    }
  }
  const described = inputs.map(({ encoding, columns, name, window }) => ({
    name,
    columns: columns.map((column) => describeColumn(column, encoding, isPartial)),
    window,
  }))
  return { fields: { inputs: described, outputs: [target.output] }, comments }
}

function warnOfPartialReads({ nodes, test }: Tables): string[] {
  const all = [...nodes, ['the test set', test] as const]
  const partial = all.flatMap(([name, table]) => (table?.isPartial ? `${table.rows} of ${name}` : []))
  if (partial.length === 0) return []
  return [
    `only the first rows were read (${formatList(partial, MAX_NAMES)}), so a category or class may be missing; tributary check reads the rest, and warns of signs of wrong data`,
  ]
}
