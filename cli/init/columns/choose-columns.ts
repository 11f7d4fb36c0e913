// Decides which columns are the label, the time, the subjects and the inputs.
import { toCells } from '#data-readers/cells/table.ts'
import { sum, sumBy } from '#util/sum.ts'
import type { Role } from '../decisions.ts'
import { describeLeftOut } from '../roles.ts'
import { countValues, hasCategories, type Input } from './inputs.ts'
import { countScores, matchInputs, type Signature } from './match-model.ts'
import { findOrder, type Order } from './order.ts'
import { hasRows, listNames, type Profile, REASONS, type RowProfile } from './profile.ts'
import type { ProfiledSource } from './source.ts'
import { chooseTarget, findColumn, getLearnedLabel, type Target, type TargetFlags } from './target.ts'
import { chooseWindow } from './window.ts'

export interface ColumnChoice {
  readonly target: Target
  readonly inputs: readonly Input[]
  readonly order: Order
  /** The columns that the user has not ignored, each with its final kind. */
  readonly all: readonly Profile[]
}

const MAX_WINDOW_VALUES = 32_768
/** A survey needs 20 values on some node, after others were held out. */
const ENOUGH_VALUES = 40
const SPARSE_SHARE = 0.75

export function chooseColumns(source: ProfiledSource, flags: TargetFlags, model?: Signature): ColumnChoice {
  const profiled = omitIgnored(source.columns, flags)
  const ignored = source.columns.filter((column) => !profiled.includes(column)).filter(hasRows)
  const target = source.target ?? chooseTarget(profiled, flags, countScores(model))
  const columns = profiled.map((column) => withKnownKind(column, target, flags))
  return { target, ...chooseInputs(columns, { target, flags, ignored, known: source.order }, model) }
}

function omitIgnored(columns: readonly Profile[], { ignore = [], label, group }: TargetFlags): Profile[] {
  if (group !== undefined && group === label)
    throw new Error(`--group names the label ${label}; name the column of the patient, user or engine`)
  const ignored = new Set(ignore.map((name) => findColumn('--ignore', name, columns)))
  if (label !== undefined && ignored.has(findColumn('--label', label, columns)))
    throw new Error(`--ignore names the label ${label}; remove it there`)
  return columns.filter((column) => !ignored.has(column))
}

/** Marks what the settings say about a column, and a column whose scale no survey could learn. */
function withKnownKind(column: Profile, { label, task }: Target, flags: TargetFlags): Profile {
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
  const needsLabel = task === 'classification' || task === 'regression'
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
function isSparse(column: Profile, label: Profile | undefined, parts = 1): boolean {
  const { kind, values, missing } = column
  const mayBeInput = kind === 'number' || (kind === 'text' && values.size < ENOUGH_VALUES)
  if (!mayBeInput || missing.size === 0) return false
  const isLabeled = (node: number, row: number): boolean =>
    !hasRows(label) || !label.missing.has(label.cells[node]?.[row] ?? '')
  const nodes = hasRows(column)
    ? column.cells.map((first, node) => toCells(first.filter((_, row) => isLabeled(node, row))).counts)
    : column.counts
  return nodes.every((counts) => {
    const present = sumBy(counts, ([text, count]) => (missing.has(text) ? 0 : count))
    return present < Math.min(ENOUGH_VALUES * parts, SPARSE_SHARE * sum(counts.values()))
  })
}

function chooseInputs(
  columns: readonly Profile[],
  {
    target,
    flags,
    ignored,
    known,
  }: { target: Target; flags: TargetFlags; ignored: RowProfile[]; known: Order | undefined },
  model: Signature | undefined,
): { inputs: Input[]; order: Order; all: Profile[] } {
  const isForecast = target.task === 'forecast'
  const others = columns
    .filter(hasRows)
    .filter((column) => column !== target.label && column.kind !== 'absent')
  const { group, nodes, splitBy, epsilon, given: { settings } = { settings: {} } } = flags
  const label = [getLearnedLabel(target)].find(hasRows)
  const attempt = (isSeries: boolean): ReturnType<typeof chooseInputs> => {
    const order =
      known ?? findOrder(others, { isSeries, label, group, nodes, splitBy, epsilon, settings, ignored })
    const all = columns.map((column) => withRole(column, order))
    const choices = listChoices(all, target, order)
    if (model) return { order, all, inputs: matchInputs(model.inputs, choices, isForecast) }
    const [chosen = []] = choices
    if (chosen.length === 0) {
      const roles = listColumnRoles({
        target,
        inputs: [],
        order,
        all: all.filter((each) => each !== target.label),
      })
      const causes = describeLeftOut(roles).map((text) => `left out ${text}`)
      throw new Error(`no column can be an input: ${causes.join('; ') || 'the label is the only one'}`)
    }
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
  return hasRows(column) && omitted.includes(column) && column.kind !== 'identifier'
    ? { ...column, kind: 'subject' }
    : column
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

export function listColumnRoles({ all, inputs, order, target }: ColumnChoice): Role[] {
  const { time, groupBy = [] } = order.fields
  const used = listNames(inputs.flatMap(({ columns }) => columns))
  const kept = new Set([
    ...used,
    getLearnedLabel(target)?.name,
    time?.column,
    time?.timeOfDayColumn,
    ...groupBy,
  ])
  return all
    .filter(({ name }) => !kept.has(name))
    .map((column) => ({
      kind: 'role',
      subject: column.name,
      choice: 'left out',
      evidence: column === target.label ? 'anomalies need no label' : REASONS[column.kind],
    }))
}
