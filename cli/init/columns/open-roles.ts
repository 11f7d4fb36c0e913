// Finds the columns whose role only the user knows, and asks about those for which the answer matters.
import { PERSON, toPlain } from '#data-readers/cells/names.ts'
import { listSteps } from '#data-readers/cells/table.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { sum } from '#util/sum.ts'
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
  /** The share of the label's variance that is at stake. */
  readonly share: number
  /** Whether it is a share of all variance, or else of what the inputs leave. */
  readonly isOfAll: boolean
  /** The number of different values. */
  readonly size: number
}

/** A tenth of the variance is about 5 % of the RMSE. */
const MIN_SHARE = 0.1
/** The means of codes are unordered. A step or a peak in a quantity makes a smaller part of them so. */
const MIN_UNORDERED = 1 / 3
/** If a straight line explains more of what the groups do, beyond some noise, the order means something. */
const MAX_TREND = 0.4
const NOISE = 0.01
/** With fewer rows for each value, a category would be learned by heart. */
const MIN_REPEATS = 3
const MAX_QUESTIONS = 3
/** If a test set has fewer of the nodes' values, it shows that the model is meant for new subjects. */
const MIN_KNOWN = 0.5
/** In fewer rows, a counter may follow the label by chance. */
const MIN_COUNTED = 100
/** On average, this many rows have each number of a counter that several series share. */
const MIN_SHARED_COUNTS = 1.5
/** A row number has gaps of about this size if other rows were removed. */
const MAX_ROW_STEP = 10
const LEFT_OUT = new Set<Profile['kind']>(['identifier', 'text', 'subject', 'person'])

/** `hasFixedGroups` says that the user or the source has settled the subjects. */
export function askAboutRoles(choice: ColumnChoice, hasFixedGroups: boolean): Remark[] {
  const { all, inputs, order, target } = choice
  const label = getLearnedLabel(target)
  if (!hasRows(label)) return []
  const used = inputs.flatMap(({ columns }) => columns).filter(hasRows)
  const columns = all.filter(hasRows).filter((column) => column !== label)
  const groups = columns.filter(({ name }) => order.fields.groupBy?.includes(name))
  // A window takes no categories.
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
  // What never changes within the groups of another column only describes them, as a store's size does.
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
 * If each file holds one engine, or all engines start together, their age looks like a row number that they share. A
 * steadily growing quantity differs from a row number by its gaps.
 */
function mayBeAge({ kind, cells }: RowProfile): boolean {
  const all = kind === 'counter' ? cells.flat() : []
  if (all.length < MIN_COUNTED) return false
  const step = getQuantile(listSteps(all.map(Number).sort((one, other) => one - other)))
  return all.length >= MIN_SHARED_COUNTS * new Set(all).size || step > MAX_ROW_STEP
}

function askAboutCounter({ name }: RowProfile, trend: number): Remark[] {
  if (trend < MIN_SHARE) return []
  const evidence = `${quote(name)} counts up like a row number, but explains ${formatPercent(trend)} of the label's variance`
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

const formatPercent = (share: number): string => `${Math.round(100 * share)} %`

const repeats = (column: RowProfile): boolean =>
  column.size === undefined && sum(column.values.values()) >= MIN_REPEATS * column.values.size

function isOpen(column: RowProfile, role: Role['choice'], hasFixedGroups: boolean): boolean {
  // The name only makes the reading safer: nobody is asked whether to list patients.
  if (isAnswered(column) || (column.kind !== 'person' && PERSON.test(toPlain(column.name)))) return false
  if (role === 'subject') return !hasFixedGroups && !(countKnown(column) < MIN_KNOWN)
  if (role === 'number') return column.isInteger && !hasCategories(column)
  const hasAnswers = isListable(column) || column.isNumeric || !hasFixedGroups
  return LEFT_OUT.has(column.kind) && hasAnswers
}

/** Returns the share of the test set's values that the nodes have too, or NaN without a test set. */
function countKnown({ cells, testCells = [] }: RowProfile): number {
  const tested = new Set(testCells)
  return tested.intersection(new Set(cells.flat())).size / tested.size
}

/** Holding out whole subjects matters even if other inputs can tell them apart. */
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
  const evidence = `the ${size} values of ${quote(name)} repeat, and their groups explain ${formatPercent(share)} of ${what}`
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
