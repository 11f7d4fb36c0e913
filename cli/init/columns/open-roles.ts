// Finds columns that could be a category, a subject's ID or a number, and asks the user where the choice matters.
import { PERSON, toPlain } from '#data-readers/cells/names.ts'
import { listSteps } from '#data-readers/cells/table.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { sum } from '#util/sum.ts'
import { formatPercent } from '#util/text/percent.ts'
import { type Remark, type Role, warn } from '../decisions.ts'
import { isAnswered } from './answers.ts'
import type { ColumnChoice } from './choose-inputs.ts'
import { createEffectMeter, type GroupEffect } from './group-effect.ts'
import { hasCategories } from './inputs.ts'
import { getQuantile } from './order.ts'
import { hasRows, isListable, type Profile, type RowProfile } from './profile.ts'
import { comesInRuns, isConstantWithin } from './subjects.ts'
import { getLearnedLabel } from './target.ts'

interface Doubt {
  readonly column: RowProfile
  readonly role: Role['choice']
  /** How much the column's role matters: the share of the label's variance that the column explains. */
  readonly share: number
  /** Whether `share` was measured for the column alone, rather than in addition to the model's inputs. */
  readonly isOfAll: boolean
  readonly size: number
}

/** Ask only about columns that explain at least 10 % of the label's variance, which is about 5 % of the RMSE. */
const MIN_SHARE = 0.1
/** Integers may be codes, like postal codes, if a smooth curve misses a third or more of their effect on the label. */
const MIN_UNORDERED = 1 / 3
/** Integers are a quantity, not category codes, if a straight line explains over 40 % of their effect on the label. */
const MAX_TREND = 0.4
const NOISE = 0.01
/** The mean number of rows per value that a category needs. With fewer, the model would only memorize the rows. */
const MIN_REPEATS = 3
const MAX_QUESTIONS = 3
/** If under half of the test set's IDs occur in training, the model is clearly meant for unseen subjects. */
const MIN_KNOWN = 0.5
/** Ask about a counter only in data with at least 100 rows. In fewer, it may correlate with the label by chance. */
const MIN_COUNTED = 100
/** A counter whose values occur 1.5 times on average is no row number, because row numbers do not repeat. */
const MIN_SHARED_COUNTS = 1.5
/** A counter that typically rises by more than 10 is no row number. Deleted rows explain smaller gaps. */
const MAX_ROW_STEP = 10
const LEFT_OUT = new Set<Profile['kind']>(['identifier', 'text', 'subject', 'person'])

/** Asks or warns about columns whose role is unclear. `hasFixedGroups` means that the flags settle the grouping. */
export function askAboutRoles(choice: ColumnChoice, hasFixedGroups: boolean): Remark[] {
  const { all, inputs, order, target } = choice
  const label = getLearnedLabel(target)
  if (!hasRows(label)) return []
  const used = inputs.flatMap(({ columns }) => columns).filter(hasRows)
  const columns = all.filter(hasRows).filter((column) => column !== label)
  const groups = columns.filter(({ name }) => order.fields.groupBy?.includes(name))
  // A model with a window takes only numbers, so there is no point in asking whether a column is a category.
  const repeated = inputs.some(({ window }) => window) ? [] : columns.filter(repeats)
  const candidates = repeated.flatMap((column) => {
    const role = groups.includes(column) ? 'subject' : used.includes(column) ? 'number' : 'left out'
    return isOpen(column, role, hasFixedGroups) ? ({ column, role } as const) : []
  })
  const counters = columns.filter((column) => !used.includes(column) && mayBeAge(column))
  if (candidates.length + counters.length === 0) return []
  const measureEffect = createEffectMeter(label, target.classes !== undefined, used)
  const isSplitByRow = !order.holdsOutGroups && !order.fields.time
  const doubts = candidates
    .map((each): Doubt => {
      const effect = measureEffect(each.column)
      const share = getStake(effect, each, isSplitByRow)
      const { size } = new Set(each.column.cells.flat()).difference(each.column.missing)
      return { ...each, share, size, isOfAll: share === effect.alone }
    })
    .filter(({ share }) => share >= MIN_SHARE)
    .sort((one, other) => other.size - one.size || other.share - one.share)
  // Do not ask about a column that just describes another, such as a store's size next to the store's ID.
  const settled = [...groups, ...columns.filter(isAnswered).filter(repeats)]
  const own = doubts.filter(({ column, role }, at) => {
    const finer = [...settled, ...doubts.slice(0, Math.min(at, MAX_QUESTIONS)).map((each) => each.column)]
    return role === 'subject' || !finer.some((other) => isConstantWithin(column, other))
  })
  return [
    ...own
      .sort((one, other) => other.share - one.share)
      .map((doubt, at) => toWarning(doubt, !hasFixedGroups, at < MAX_QUESTIONS)),
    ...counters.flatMap((column) => askAboutCounter(column, measureEffect(column).trend)),
  ]
}

/**
 * Whether a counter may be a useful input, such as an engine's age, rather than a row number. The signs are repeated
 * values (every engine starts at cycle 1) or large steps.
 */
function mayBeAge({ kind, cells }: RowProfile): boolean {
  const all = kind === 'counter' ? cells.flat() : []
  if (all.length < MIN_COUNTED) return false
  const step = getQuantile(listSteps(all.map(Number).sort((one, other) => one - other)))
  return all.length >= MIN_SHARED_COUNTS * new Set(all).size || step > MAX_ROW_STEP
}

function askAboutCounter({ name }: RowProfile, trend: number): Remark[] {
  if (trend < MIN_SHARE) return []
  const evidence = `${quote(name)} counts up like a row number, but explains ${formatPercent(trend, 0)} of the label's variance`
  const text = `Column ${evidence}. Is it a number (an age or a total that new rows will have too), or left out? [left out]`
  const flag = `it is now left out. If it is an age or a total that new rows will have too, start again with --number ${formatCommand([name])}`
  return [
    warn(name, evidence, {
      choice: 'its role matters',
      flag,
      question: { text, flag: 'role', answers: ['number'] },
    }),
  ]
}

const repeats = (column: RowProfile): boolean =>
  column.size === undefined && sum(column.values.values()) >= MIN_REPEATS * column.values.size

function isOpen(column: RowProfile, role: Role['choice'], hasFixedGroups: boolean): boolean {
  // Never ask about a column with a name like `patient`. As a category, its values would be listed in the manifests.
  if (isAnswered(column) || (column.kind !== 'person' && PERSON.test(toPlain(column.name)))) return false
  if (role === 'subject') return !hasFixedGroups && !(countKnown(column) < MIN_KNOWN)
  if (role === 'number') return column.isInteger && !hasCategories(column)
  const hasAnswers = isListable(column) || column.isNumeric || !hasFixedGroups
  return LEFT_OUT.has(column.kind) && hasAnswers
}

/** Returns the share of the test set's values that also occur in the training data, or NaN without a test set. */
function countKnown({ cells, testCells = [] }: RowProfile): number {
  const tested = new Set(testCells)
  return tested.intersection(new Set(cells.flat())).size / tested.size
}

/** Estimates how much a wrong role for the column would matter, as a share of the label's variance. */
function getStake(
  { alone, added, unordered, trend }: GroupEffect,
  { column, role }: Pick<Doubt, 'column' | 'role'>,
  isSplitByRow: boolean,
): number {
  if (role === 'subject') return alone
  if (role === 'left out') return Math.max(added, isSplitByRow && comesInRuns(column) ? alone : 0)
  return unordered >= MIN_UNORDERED * added && trend <= MAX_TREND * alone + NOISE ? unordered : 0
}

function toWarning(
  { column, role, share, size, isOfAll }: Doubt,
  mayGroup: boolean,
  isAsked: boolean,
): Remark {
  const { name, isNumeric } = column
  const word = formatCommand([name])
  const offered = [
    ...(isListable(column)
      ? [
          [
            'category',
            `--category ${word} to list them in the manifests and predict for them again, as for stores`,
          ] as const,
        ]
      : []),
    ...(mayGroup ? [['subject', `--group ${word} to predict for new ones, as for patients`] as const] : []),
    ...(isNumeric ? [['number', `--number ${word} if it is a quantity`] as const] : []),
  ] as const
  const what = isOfAll ? "the label's variance" : 'the variance that the inputs leave'
  const evidence = `the ${size} values of ${quote(name)} repeat, and their groups explain ${formatPercent(share, 0)} of ${what}`
  const taken = role === 'left out' ? 'left out' : `a ${role}`
  const answers = offered.map(([answer]) => answer)
  const text = `T${evidence.slice(1)}. Is it ${answers.map((answer) => MEANINGS[answer]).join(', or ')}? [${role}]`
  return warn(name, evidence, {
    choice: 'its role matters',
    flag: `it is now ${taken}. Start again with ${offered.map(([, flag]) => flag).join(', or with ')}`,
    question: isAsked ? { text, flag: 'role', answers } : undefined,
  })
}

const MEANINGS = {
  category: 'a category (you will predict for the same values again, and the manifests list them)',
  subject: 'a subject (you will predict for new ones)',
  number: 'a number',
}
