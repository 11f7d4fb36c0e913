// Decides whether whole subjects are held out, and which columns are therefore no inputs.
import { isNamedLikeSubject, NO_GROUP } from '#data-readers/cells/names.ts'
import { shuffle } from '#data-readers/cells/table.ts'
import { sumBy } from '#util/sum.ts'
import { type Remark, warn } from '../decisions.ts'
import { checkUnit, guessUnit } from '../privacy/choose-unit.ts'
import type { Grouping, GroupRequest } from './grouping.ts'
import { formatNames, type RowProfile } from './profile.ts'
import { FEW_SUBJECTS, findSubjects, MANY_SUBJECTS, type Subject } from './subjects.ts'
import { findColumn } from './target.ts'

const MAX_SHARED = 0.1
/** A group decides the label if shuffled rows change it this many times as often. */
const MIN_CHANGE_RATIO = 20
/** The default split trains on this share of the rows. */
const TRAINED_SHARE = 0.8
const MAX_SPANNING = 0.25
const RECORDING = /^(.*\d)[-_/][a-z]{0,5}\d{1,3}(?:\.[a-z]\w{1,3})?$/i

export function chooseGroup(columns: readonly RowProfile[], request: GroupRequest): Grouping {
  const grouping = protect(findGrouping(columns, request), columns, request)
  const isIdentifier = ({ name, values }: RowProfile): boolean =>
    isNamedLikeSubject(name) && values.size >= MANY_SUBJECTS
  const isDivided = request.splitBy !== undefined && request.group !== NO_GROUP && !request.isTimed
  const subject = grouping.group ?? (isDivided ? columns.find(isIdentifier) : undefined)
  return { ...grouping, warnings: [...grouping.warnings, ...(subject ? warnOfShared(subject) : [])] }
}

function protect(grouping: Grouping, columns: readonly RowProfile[], request: GroupRequest): Grouping {
  const { group } = grouping
  if (request.epsilon === undefined) return grouping
  if (request.group === undefined) return guessUnit(columns, request, group) ?? grouping
  if (!group) return grouping
  const { omitted, warnings } = checkUnit(columns, request, request.givenGroups ?? [group])
  return { group, omitted: [...grouping.omitted, ...omitted], warnings }
}

/** Each node draws its own held-out subjects, so another node may train on them. */
function warnOfShared(column: RowProfile): Remark[] {
  const { cells, testCells = [], missing } = column
  const toSet = (texts: readonly string[]): Set<string> => new Set(texts).difference(missing)
  const owners = Map.groupBy(
    cells.flatMap((first) => [...toSet(first)]),
    (text) => text,
  )
  const describe = (count: number, all: number, where: string): Remark[] =>
    count > MAX_SHARED * all
      ? [
          warn(column.name, `${count} of ${all} values of ${formatNames([column])} ${where}`, {
            flag: 'unless each file numbers its own subjects, the score will be too good for new ones, so keep each subject in one place',
          }),
        ]
      : []
  const tested = toSet(testCells)
  return [
    ...describe(
      [...owners.values()].filter(({ length }) => length > 1).length,
      owners.size,
      'are on several nodes',
    ),
    ...describe(tested.intersection(owners).size, tested.size, 'in the test set are also on a node'),
  ]
}

function findGrouping(columns: readonly RowProfile[], request: GroupRequest): Grouping {
  const { group: wanted, nodes = 1, label, isTimed } = request
  if (wanted === NO_GROUP && !columns.some(({ name }) => name === NO_GROUP))
    return { omitted: [], warnings: [] }
  const found = findSubjects(columns)
  const usable = found.filter(({ fewest }) => fewest >= Math.max(FEW_SUBJECTS, 2 * nodes))
  // The name of one of a few machines remains a useful category, but its number is no quantity.
  const omit = (all: readonly Subject[]): RowProfile[] =>
    all.flatMap(({ column, isPerson }) => (column.isNumeric || isPerson ? column : []))
  if (wanted !== undefined)
    return {
      group: findColumn('--group', wanted, columns),
      omitted: omit(found.filter(({ isNamed }) => isNamed)),
      warnings: [],
    }
  // If a group keeps its label, a model that has seen the group needs nothing else, however new the row is.
  const candidates = usable.filter(
    ({ column, isPerson, isNamed }) => !isTimed || isPerson || (isNamed && decidesLabel(column, label)),
  )
  const [best] = candidates
  if (best)
    return { group: best.column, omitted: omit(found), warnings: [], guess: warnOfGuess(best, candidates) }
  const named = found.filter(({ isNamed }) => isNamed)
  const warnings = isTimed ? warnOfDivided(usable) : [...warnOfFew(named), ...warnOfStems(columns)]
  return { omitted: omit(named), warnings }
}

function warnOfGuess({ column, isNamed }: Subject, all: readonly Subject[]): Remark | undefined {
  const others = all.slice(1).map((other) => other.column)
  if (isNamed && others.length === 0) return undefined
  const rivals = others.length > 0 ? `, but ${formatNames(others)} could also be meant` : ''
  const text = `Which column names the subject of each row: ${formatNames([column, ...others])} or ${NO_GROUP}? [${column.name}]`
  return warn(column.name, `column ${formatNames([column])} seems to number subjects`, {
    choice: `it is no input and whole subjects are held out${rivals}`,
    flag: `to change that, start again with --group COLUMN or --group ${NO_GROUP}`,
    question: others.length > 0 ? { text, flag: 'group' } : undefined,
  })
}

function warnOfDivided(subjects: readonly Subject[]): Remark[] {
  const divided = subjects.filter(({ column, fewest }) => fewest >= MANY_SUBJECTS && spansSplit(column))
  return divided.slice(0, 1).map(({ column }) =>
    warn(
      column.name,
      `the newest rows are held out, but their values of ${formatNames([column])} also occur in training`,
      {
        choice: 'the score may be too good for new ones',
        flag: `to hold out whole groups, start again with --group ${JSON.stringify(column.name)}`,
      },
    ),
  )
}

function warnOfFew(subjects: readonly Subject[]): Remark[] {
  const repeated = subjects.filter(
    ({ column, fewest, isPerson }) => fewest > 0 && (isPerson || fewest >= FEW_SUBJECTS || column.isNumeric),
  )
  return repeated.slice(0, 1).map(({ column }) =>
    warn(column.name, `some node has too few values of ${formatNames([column])} to hold out whole subjects`, {
      choice: 'its held-out score may be too good for new ones',
      flag: 'pass other subjects with --test',
    }),
  )
}

/** A name such as S01_2 numbers the recordings of a subject that has no column of its own. */
function warnOfStems(columns: readonly RowProfile[]): Remark[] {
  const column = columns.find(({ kind, isNumeric, cells }) => {
    if (isNumeric || (kind !== 'text' && kind !== 'identifier')) return false
    const stems = cells.flat().map((text) => RECORDING.exec(text)?.[1])
    const { size } = new Set(stems)
    return !stems.includes(undefined) && size >= MANY_SUBJECTS && size <= stems.length / 2
  })
  if (!column) return []
  return [
    warn(column.name, `many values of ${formatNames([column])} differ only in their last number`, {
      flag: 'if the rest names a subject, the score will be too good for new ones, so give that part a column of its own and start again with --group',
    }),
  ]
}

/** Whether the label changes far less often within a group than between any two rows. */
function decidesLabel(group: RowProfile, label: RowProfile | undefined): boolean {
  const keys = group.cells.flat()
  const labels = label?.cells.flat() ?? []
  const countChanges = (all: readonly string[]): number =>
    sumBy(all.keys(), (at) => Number(at > 0 && all[at] !== all[at - 1]))
  const groups = Map.groupBy(labels, (_label, row) => keys[row]).values()
  return sumBy(groups, countChanges) < countChanges(shuffle(labels)) / MIN_CHANGE_RATIO
}

/** Whether the groups of a node's last fifth of rows often have earlier rows too. */
function spansSplit({ cells }: RowProfile): boolean {
  return cells.some((first) => {
    const border = Math.floor(first.length * TRAINED_SHARE)
    const earlier = new Set(first.slice(0, border))
    return (
      first.slice(border).filter((text) => earlier.has(text)).length > (first.length - border) * MAX_SPANNING
    )
  })
}

/** Returns the number of groups on each node. */
export function countGroups(keys: readonly Pick<RowProfile, 'cells'>[]): number[] {
  const toKey = (node: number, row: number): string => keys.map(({ cells }) => cells[node]?.[row]).join('\0')
  return keys[0]?.cells.map((first, node) => new Set(first.map((_, row) => toKey(node, row))).size) ?? []
}
