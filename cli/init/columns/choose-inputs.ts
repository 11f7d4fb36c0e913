// Chooses the columns that the model takes, and whether a sample is one row or a window of rows.
import { quote } from '#data-readers/table/diagnosis.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { warn } from '../decisions.ts'
import { isAnswered } from './answers.ts'
import { hasCategories, type Input } from './inputs.ts'
import { matchInputs, type ModelPorts } from './match-model.ts'
import { findOrder, type Order } from './order.ts'
import { hasRows, type Profile } from './profile.ts'
import { refineColumns, withMarkers } from './refine.ts'
import type { ProfiledSource } from './source.ts'
import { getLearnedLabel, type Target, type TargetFlags } from './target.ts'
import { fitsWindow, withWindow } from './window.ts'

export interface InputRequest {
  readonly target: Target
  readonly flags: TargetFlags
  readonly source: Pick<ProfiledSource, 'order' | 'isExcerpt'>
  /** The columns in `--ignore`. The model does not get them, but an ignored patient ID can still group the rows. */
  readonly ignored: readonly Profile[]
  /** The inputs and outputs of the user's model. */
  readonly model: ModelPorts | undefined
}

export interface InputChoice {
  readonly inputs: readonly Input[]
  readonly order: Order
  /** The columns that the user has not ignored, each with its final kind. */
  readonly all: readonly Profile[]
}

export interface ColumnChoice extends InputChoice {
  readonly target: Target
  readonly ignored: readonly Profile[]
}

/** `listChoices(…)[WITH_GROUPS]` is the last resort for the inputs. It includes the categories in `groupBy`. */
const WITH_GROUPS = 3

export function chooseInputs(columns: readonly Profile[], request: InputRequest): InputChoice {
  const { target, flags, model } = request
  if (target.task === 'forecast' || (flags.window ?? 1) > 1) return attempt(columns, request, true)
  if (model?.inputs.some(({ shape }) => shape.length === 2)) {
    const first = attempt(columns, request, true, false)
    if (first.inputs.some(({ window }) => window)) return first
  }
  const plain = attempt(columns, request, false)
  const wantsWindow = target.output.later !== undefined && !model && flags.window === undefined
  const isNumeric = plain.inputs.every((input) => !input.columns.some(hasCategories))
  return (wantsWindow && isNumeric ? tryWindow(columns, request) : undefined) ?? plain
}

/** Tries a window of recent rows, which predicts failures better than one row. Undefined if no window fits the data. */
function tryWindow(columns: readonly Profile[], request: InputRequest): InputChoice | undefined {
  const windowed = attempt(columns, request, true)
  const rows = windowed.inputs[0]?.window?.rows ?? 1
  return rows > 1 && (request.source.isExcerpt === true || fitsWindow(windowed.order, rows))
    ? windowed
    : undefined
}

/** Chooses the inputs. `isSeries` reads the rows as a time series, and `needsWindow` makes each sample a window. */
function attempt(
  columns: readonly Profile[],
  request: InputRequest,
  isSeries: boolean,
  needsWindow = isSeries,
): InputChoice {
  const { target, flags, model, source } = request
  const order = source.order ?? orderRows(columns, request, isSeries, needsWindow)
  const plain = columns.map((column) => withRole(column, order))
  const refined = refineColumns(plain, order, target.label)
  // Keep the unrefined columns as a fallback. `refineColumns` may drop a column, such as a counter, that the user's
  // model expects or that is the only possible input.
  const versions = [
    refined,
    plain.map((column) => (column !== target.label && isCodeNa(column) ? withMarkers(column) : column)),
  ]
  const lists = versions.map((all) => listChoices(all, target, order, needsWindow))
  const choices =
    lists[0]?.flatMap((_, at) => lists.map((list) => list[at] ?? [])).filter(({ length }) => length > 0) ?? []
  const chosen = [...lists.map(([first = []]) => first), lists[1]?.[WITH_GROUPS] ?? []].find(
    ({ length }) => length > 0,
  )
  const window = needsWindow && { window: { rows: 0, order: 'RowsFirst' as const } }
  const inputs = model
    ? matchInputs(model.inputs, choices, needsWindow)
    : chosen
      ? [{ columns: chosen, encoding: 'oneHot' as const, ...window }]
      : []
  const used = new Map(inputs.flatMap((input) => input.columns).map((column) => [column.name, column]))
  const people = refined.filter(
    ({ kind, name }) =>
      used.has(name) &&
      (kind === 'person' || (kind === 'category' && order.fields.groupBy?.includes(name) === true)),
  )
  const warnings = people.map(({ name }) =>
    warn(name, `the values of ${quote(name)} may name people, but the model needs this column`, {
      choice: 'the manifests list them',
      flag: `check them before you share the folder, and confirm with --category ${formatCommand([name])}`,
    }),
  )
  return {
    order: { ...order, warnings: [...order.warnings, ...warnings] },
    all: refined.map((column) => used.get(column.name) ?? column),
    inputs: inputs.map((input) =>
      withWindow(input, order, {
        rows: flags.window,
        isExcerpt: source.isExcerpt === true && target.task !== 'forecast',
      }),
    ),
  }
}

function orderRows(
  columns: readonly Profile[],
  { target, flags, ignored }: InputRequest,
  isSeries: boolean,
  needsWindow: boolean,
): Order {
  const { group, nodes, splitBy, epsilon, given: { settings } = { settings: {} } } = flags
  const others = columns
    .filter(hasRows)
    .filter((column) => column !== target.label && column.kind !== 'absent')
  const label = [getLearnedLabel(target)].find(hasRows)
  const request = { label, group, nodes, splitBy, epsilon, settings, ignored: ignored.filter(hasRows) }
  const findPlain = (): Order =>
    findOrder(
      others.filter((column) => !isAnswered(column)),
      { ...request, isSeries: false },
    )
  if (!isSeries) return findPlain()
  if (target.task === 'forecast' || !needsWindow) return findOrder(others, { ...request, isSeries })
  // Use the order without a window to decide whether whole subjects, such as patients, are held out.
  const {
    holdsOutGroups = false,
    omitted,
    fields: { groupBy },
    warnings,
    guess,
  } = findPlain()
  const kept = holdsOutGroups && groupBy ? { group: undefined, settings: { ...settings, groupBy } } : {}
  const order = findOrder(others, { ...request, ...kept, isSeries })
  return {
    ...order,
    holdsOutGroups,
    guess,
    omitted: [...omitted, ...order.omitted],
    warnings: [...warnings, ...order.warnings],
  }
}

/** Takes the role of a time column or a subject's ID from `Order`, because the column's values may not show it. */
function withRole(column: Profile, { fields, omitted }: Order): Profile {
  if (column.name === fields.time?.column) return { ...column, kind: 'time' }
  const isOmitted = hasRows(column) && omitted.includes(column) && !isAnswered(column)
  return isOmitted && !['identifier', 'counter'].includes(column.kind)
    ? { ...column, kind: 'subject' }
    : column
}

/** Whether NA is probably a real category, like Namibia among country codes, and not a missing value. */
function isCodeNa({ kind, values, missing }: Profile): boolean {
  return (
    kind === 'category' && missing.has('NA') && [...values.keys()].every((text) => /^[A-Z]{2}$/.test(text))
  )
}

/** Lists the sets of columns that a model may take, the most sensible first. */
function listChoices(
  all: readonly Profile[],
  { task, label }: Target,
  { fields }: Order,
  hasWindow: boolean,
): Profile[][] {
  const groups = new Set(fields.groupBy)
  const select = (accept: (column: Profile) => boolean): Profile[] =>
    all.filter((column) =>
      column === label
        ? task === 'forecast' && column.isNumeric
        : accept(column) && !(hasWindow && hasCategories(column)),
    )
  const isUseful = ({ kind, name }: Profile): boolean =>
    (kind === 'number' || kind === 'category') && !groups.has(name)
  return [
    select(isUseful),
    select((column) => isUseful(column) || (column.kind === 'constant' && column.isNumeric)),
    select((column) => isUseful(column) && !hasCategories(column)),
    select((column) => isUseful(column) || column.kind === 'category'),
    select(
      ({ kind, isNumeric }) => kind !== 'absent' && kind !== 'weight' && (isNumeric || kind === 'category'),
    ),
    select(() => false),
  ]
}
