// Decides which columns are the label, the time, the subjects and the inputs.
import { toCells } from '#data-readers/cells/table.ts'
import { sum, sumBy } from '#util/sum.ts'
import { describeLeftOut } from '../roles.ts'
import { applyAnswers, checkAnswersUsed, isAnswered } from './answers.ts'
import { chooseInputs, type ColumnChoice } from './choose-inputs.ts'
import { listColumnRoles } from './list-roles.ts'
import { countScores, type ModelPorts } from './match-model.ts'
import { hasRows, type Profile } from './profile.ts'
import type { ProfiledSource } from './source.ts'
import { chooseTarget, findColumn, type Target, type TargetFlags } from './target.ts'

/** A survey needs 20 training values on at least one node. This limit is higher because some rows are held out. */
const ENOUGH_VALUES = 40
const SPARSE_SHARE = 0.75

export function chooseColumns(source: ProfiledSource, flags: TargetFlags, model?: ModelPorts): ColumnChoice {
  const answered = applyAnswers(source.columns, flags)
  const profiled = omitIgnored(answered, flags)
  const ignored = answered.filter((column) => !profiled.includes(column))
  const target = source.target ?? chooseTarget(profiled, flags, countScores(model))
  const columns = profiled.map((column) => withKnownKind(column, target, flags))
  const choice = { target, ignored, ...chooseInputs(columns, { target, flags, source, ignored, model }) }
  checkAnswersUsed(columns, choice.inputs, choice.order)
  if (choice.inputs.length > 0) return choice
  const causes = describeLeftOut(listColumnRoles(choice)).map((text) => `left out ${text}`)
  throw new Error(`no column can be an input: ${causes.join('; ') || 'the label is the only one'}`)
}

function omitIgnored(columns: readonly Profile[], { ignore = [], label, group }: TargetFlags): Profile[] {
  if (group !== undefined && group === label)
    throw new Error(`--group names the label ${label}; name the column of the patient, user or engine`)
  const ignored = new Set(ignore.map((name) => findColumn('--ignore', name, columns)))
  if (label !== undefined && ignored.has(findColumn('--label', label, columns)))
    throw new Error(`--ignore names the label ${label}; remove it there`)
  return columns.filter((column) => !ignored.has(column))
}

/** Changes the kind of a column that is the sample weight, is constant under `where`, or is too sparse for a survey. */
function withKnownKind(column: Profile, { label, task }: Target, flags: TargetFlags): Profile {
  const { weightColumn, where = {} } = flags.given?.settings ?? {}
  if (column === label || column.kind === 'absent' || isAnswered(column)) return column
  if (column.name === weightColumn) return { ...column, kind: 'weight' }
  if (Object.hasOwn(where, column.name) && column.values.size === 1) return { ...column, kind: 'constant' }
  const needsLabel = task === 'classification' || task === 'regression'
  return isSparse(column, needsLabel ? label : undefined, flags.nodes)
    ? { ...column, kind: 'sparse' }
    : column
}

/** Whether the column has too few values on every node. If `label` is set, rows without a label do not count. */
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
