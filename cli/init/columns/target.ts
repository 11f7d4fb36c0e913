// Decides what the model learns: the task, the label and its classes, and how the campaign scores them.
import { matchColumns } from '#data-readers/table/match-columns.ts'
import { isNumber } from '#data-readers/table/parse-cell.ts'
import { sum } from '#util/sum.ts'
import { suggestNames } from '#util/text/close-matches.ts'
import { formatList } from '#util/text/shorten.ts'
import { type Decision, type ModelFields, set } from '../decisions.ts'
import type { Task } from '../proposal.ts'
import { Question } from '../question.ts'
import type { Request } from '../settings.ts'
import { countDistinct, listNames, MAX_CLASSES, type Profile, RARE_ROWS, toNumber } from './profile.ts'

export type TargetFlags = { readonly [Flag in keyof Request]?: Request[Flag] | undefined }

export interface Target {
  readonly task: Task
  /** For anomalies, it is only kept out of the inputs. */
  readonly label?: Profile | undefined
  readonly classes?: readonly string[]
  readonly output: NonNullable<ModelFields['outputs']>[number]
  readonly reason: string
  /** Set if the classes' frequencies are unknown, as with `--events`. The second class is then assumed to be rare. */
  readonly isUncounted?: boolean
}

/** An integer label with more values is a quantity. */
const MAX_NUMBERED_CLASSES = 20
/** Classes are weighted if the largest has this many times the rows of the smallest. */
const IMBALANCE = 10
const CLASS_NAME = /class|label|categor|type/i
const STANDARD = { type: 'Standard' } as const
const WHOLE_GROUPS = 'Whole groups are held out, so the model is scored on groups that it has not seen.'

export const getLearnedLabel = ({ task, label }: Target): Profile | undefined =>
  task === 'anomalies' ? undefined : label

export function findColumn<Column extends { readonly name: string }>(
  flag: string,
  name: string,
  columns: readonly Column[],
): Column {
  const names = listNames(columns)
  const found = columns[matchColumns([name], names).positions.get(name) ?? -1]
  if (found) return found
  if (names.includes(`${name}.0`))
    throw new Error(
      `${flag} ${name}: it holds lists, which need manifests written by hand: see docs/kinds/edgemodel.md#padding`,
    )
  const hint = suggestNames(name, names) || `; the columns are ${formatList(names, 20)}`
  const header = names.some(isNumber)
    ? '. If that is a row, name the columns with --set csv.header=a,b,c'
    : ''
  throw new Error(`${flag} ${name}: the data has no such column${hint}${header}`)
}

/** @param scores how many values the user's model returns per sample, or NaN */
export function chooseTarget(columns: readonly Profile[], flags: TargetFlags, scores: number): Target {
  const { horizon, task = horizon === undefined ? undefined : 'forecast' } = flags
  if (horizon !== undefined && task !== 'forecast')
    throw new Error(`--horizon needs --task forecast, not ${task}`)
  const label = flags.label === undefined ? undefined : findColumn('--label', flags.label, columns)
  const reason = 'A row that the model cannot reproduce is an anomaly.'
  if (task === 'anomalies') return { task, label, output: { reconstruct: true }, reason }
  const question = `Which column should the model predict (${formatList(listNames(columns), 20)})?`
  if (!label) throw new Question(question, 'label', '--label COLUMN, or --task anomalies')
  checkLabel(label)
  if (task === 'forecast') return toForecast(label, horizon ?? 1)
  return (task ?? guessTask(label, scores)) === 'classification' ? toClasses(label) : toNumbers(label)
}

function checkLabel(label: Profile): void {
  const { name, kind, values, size } = label
  const fail = (problem: string): Error => new Error(`--label ${name}: ${problem}`)
  if (kind === 'absent') throw fail('some of the data lacks this column; every node and the test set need it')
  if (size !== undefined)
    throw fail(`it has ${size} values per row, not one; docs/guides/recipes.md has manifests for arrays`)
  if (countDistinct(label) < 2)
    throw fail(`the column has ${values.size === 0 ? 'no' : 'only one'} value, so there is nothing to learn`)
}

function guessTask(label: Profile, scores: number): Task {
  const { name, values, isNumeric, isInteger } = label
  if (!isNumeric || countDistinct(label) === 2) return 'classification'
  if (!Number.isNaN(scores)) return scores > 1 ? 'classification' : 'regression'
  if (isInteger && CLASS_NAME.test(name)) return 'classification'
  if (!isInteger || values.size > MAX_NUMBERED_CLASSES) return 'regression'
  const numbers = [...values.keys()].map(toNumber)
  const isNumbering = [0, 1].some((start) => numbers.every((value, at) => value === start + at))
  if (isNumbering && Math.min(...values.values()) >= RARE_ROWS) return 'classification'
  throw new Question(
    `Column ${JSON.stringify(name)} has ${values.size} integers from ${numbers[0]} to ${numbers.at(-1)}. Is this classification or regression?`,
    'task',
    '--task classification or --task regression',
  )
}

function toClasses(label: Profile): Target {
  const { name, values, isNumeric } = label
  if (countDistinct(label) > Math.min(MAX_CLASSES, Math.max(2, sum(values.values()) / 2))) {
    const remedy = isNumeric
      ? 'pass --task regression'
      : 'name another column, or store numbers without units'
    throw new Error(`--label ${name}: the column has too many different values to be classes; ${remedy}`)
  }
  const classes = [...values.keys()]
  return { ...describeClasses(name, classes), label }
}

export function describeClasses(column: string, classes: string[]): Target {
  const reason = `The label has ${classes.length} values, which are taken as classes. The model scores them in this order.`
  return { task: 'classification', classes, output: { column, classes }, reason }
}

export function toNumbers(label: Profile): Target {
  if (!label.isNumeric)
    throw new Error(`--label ${label.name}: the column does not hold numbers; pass --task classification`)
  const reason = 'The label is a number. The model learns it scaled, and predicts it in its own unit.'
  return { task: 'regression', label, output: { column: label.name, scale: STANDARD }, reason }
}

function toForecast(label: Profile, ahead: number): Target {
  const target = label.isNumeric ? toNumbers(label) : toClasses(label)
  const reason = `The label is taken ${ahead} ${ahead === 1 ? 'row' : 'rows'} after the window (--horizon).`
  return { ...target, task: 'forecast', output: { ...target.output, ahead }, reason }
}

/** Chooses the loss, the class weights and the metrics. With times or windows, groups are not held out by default. */
export function proposeScoring(target: Target, holdsOutGroups = false): Decision[] {
  const { classes } = target
  const held = holdsOutGroups ? [set('campaign.evaluation.split', 'Groups', WHOLE_GROUPS)] : []
  if (!classes)
    return [
      set('campaign.training.loss', { type: 'MeanSquaredError' }, 'The model predicts numbers.'),
      ...held,
    ]
  const imbalance = describeImbalance(target)
  // The first metric decides the verdict.
  const shares = ['accuracy', 'balancedAccuracy'] as const
  const ranking = classes.length === 2 || imbalance ? (['auc'] as const) : []
  return [
    set('campaign.training.loss', { type: 'SoftmaxCrossEntropy' }, 'The model predicts a class.'),
    ...(imbalance ? [set('campaign.training.classWeights', 'SquareRoot', imbalance)] : []),
    ...held,
    set(
      'campaign.evaluation.metrics',
      [...(imbalance ? shares.toReversed() : shares), 'macroF1', ...ranking],
      'Accuracy alone hides a rare class that the model misses.',
    ),
  ]
}

function describeImbalance({ label, isUncounted }: Target): string | undefined {
  if (isUncounted) return 'The second class is assumed to be rare.'
  // Ignore classes with only a handful of rows, so that they do not decide whether the classes get weights.
  const counts = [...(label?.values.values() ?? [])].filter((count) => count >= 2 * RARE_ROWS)
  const ratio = Math.max(...counts) / Math.min(...counts)
  return ratio >= IMBALANCE ? `One class is ${Math.round(ratio)} times as frequent as another.` : undefined
}
