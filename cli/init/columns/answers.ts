// Applies --category and --number, with which the user overrides the kind that `init` guessed for a column.
import { NO_GROUP } from '#data-readers/cells/names.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import type { Input } from './inputs.ts'
import type { Order } from './order.ts'
import {
  countDistinct,
  formatCells,
  isListable,
  listNames,
  MAX_CLASSES,
  type Profile,
  toNumber,
} from './profile.ts'
import { findColumn, type TargetFlags } from './target.ts'

const FLAGS = ['category', 'number'] as const

export const isAnswered = ({ answer }: Profile): boolean => answer !== undefined

/** Applies --category and --number. Throws if a column does not fit its flag, such as text under --number. */
export function applyAnswers(columns: readonly Profile[], flags: TargetFlags): Profile[] {
  const { label, group, ignore = [], given } = flags
  const groups = [
    ...(group === undefined || group === NO_GROUP ? [] : [group]),
    ...(given?.settings.groupBy ?? []),
  ]
  const taken = new Map([
    ...groups.map((name) => [toLooseName(name), 'names the subjects'] as const),
    ...ignore.map((name) => [toLooseName(name), 'is in --ignore'] as const),
    [toLooseName(label ?? '\0'), 'is the label, whose kind --task sets'],
  ])
  const answered = new Map<Profile, Profile>()
  for (const answer of FLAGS)
    for (const name of flags[answer] ?? []) {
      const column = findColumn(`--${answer}`, name, columns)
      const isTorn = (answered.get(column)?.answer ?? answer) !== answer
      const problem = isTorn
        ? 'is in --category too'
        : (taken.get(toLooseName(column.name)) ?? findProblem(column, answer))
      if (problem) throw new Error(`--${answer} ${name}: the column ${problem}; remove it from --${answer}`)
      answered.set(column, { ...column, kind: answer, answer })
    }
  return columns.map((column) => answered.get(column) ?? column)
}

function findProblem(column: Profile, answer: (typeof FLAGS)[number]): string | undefined {
  const { kind, values, missing, isNumeric } = column
  if (kind === 'absent' || countDistinct(column) === 0) return 'has no values in some of the data'
  if (answer === 'number')
    return isNumeric
      ? undefined
      : `has texts such as ${formatCells([...values.keys()].filter((text) => Number.isNaN(toNumber(text))).slice(0, 3))}`
  if (values.size + missing.size < 2 && !column.hasUnlisted) return 'has only one value'
  return isListable(column)
    ? undefined
    : `has arrays, long texts or more than the ${MAX_CLASSES} values that a manifest can list`
}

/** Throws if a column that --category or --number names has not become an input of the model. */
export function checkAnswersUsed(columns: readonly Profile[], inputs: readonly Input[], order: Order): void {
  const used = new Set(inputs.flatMap((input) => listNames(input.columns)))
  const unused = columns.find((column) => isAnswered(column) && !used.has(column.name))
  if (!unused) return
  const { name, answer } = unused
  const { groupBy = [], time } = order.fields
  const cause = [...groupBy, time?.column].includes(name)
    ? 'the column orders the rows or tells the series apart'
    : inputs.some(({ window }) => window)
      ? 'a window of rows takes only numbers'
      : 'the model of --model has no input for it'
  throw new Error(`--${answer} ${name}: ${cause}; remove it from --${answer}`)
}
