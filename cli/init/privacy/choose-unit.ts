// Decides which of a table's ID columns identifies the person, whom `--epsilon` must protect. A "unit" is what one ID
// stands for. Units can nest: a ward (outer) has patients (inner), and a patient (outer) has stays (inner).
import { isNamedLikeSubject, NO_GROUP } from '#data-readers/cells/names.ts'
import { sum } from '#util/sum.ts'
import type { Grouping, GroupRequest } from '../columns/grouping.ts'
import { formatNames, type RowProfile } from '../columns/profile.ts'
import { MANY_SUBJECTS } from '../columns/subjects.ts'
import { type Remark, warn } from '../decisions.ts'
import { findIdentifiers, type Identifier, staysEqual } from './identifiers.ts'

/**
 * Tells a person from a group of people. An ID that covers up to 8 inner IDs on average may be a patient with stays.
 * One that covers more may be a ward with patients. IDs with attributes, such as an age, may cover 16. Too high a limit
 * is safe, because protecting a whole ward also protects its patients.
 */
const MAX_INNER_UNITS = { bare: 8, described: 16 }
/** An outer ID with this many inner IDs on average may be a patient with stays. With fewer, it may be a birth date. */
const MIN_INNER_UNITS = 1.15
/** Limits the work, because every pair of candidates is compared. */
const MAX_CANDIDATES = 32

type UnitRequest = Pick<GroupRequest, 'nodes' | 'splitBy'>

/** Finds all ID columns and picks the one that identifies people. `guessed` is considered even if it has few values. */
export function findPerson(
  columns: readonly RowProfile[],
  { nodes = 1, splitBy }: UnitRequest,
  guessed?: RowProfile,
): { person: Identifier | undefined; identifiers: Identifier[] } {
  const tables = columns[0]?.cells.length ?? 1
  const identifiers = findIdentifiers(columns, tables === 1 || splitBy !== undefined).sort(byLikelihood)
  const repeated = identifiers
    .filter(({ repeats, isPerson }) => repeats.length > 0 || isPerson)
    .slice(0, MAX_CANDIDATES)
  const enough = Math.max(MANY_SUBJECTS * tables, 2 * nodes)
  const numerous = repeated.filter(({ column, units }) => column === guessed || units >= enough)
  // A column with few values, such as 3 machines, qualifies only if it groups many IDs, such as the machines' runs.
  const candidates = repeated.filter((outer) =>
    numerous.some((inner) => inner === outer || contains(outer, inner)),
  )
  const personal = candidates.filter(
    (outer) => !candidates.some((inner) => describes(outer, inner) || isCrowd(outer, inner, candidates)),
  )
  const person = personal.find((inner) => !personal.some((outer) => replaces(outer, inner)))
  return { person, identifiers }
}

/** Sorts the likeliest person ID first. It has the most values and attributes, and its values stay on one node. */
function byLikelihood(one: Identifier, other: Identifier): number {
  const rate = ({ units, attributes, isCode, isPerson, isApart, column }: Identifier): number[] => [
    units * (1 + attributes) * (isCode || isPerson ? 2 : 1) * (isApart ? 2 : 1),
    Number(isPerson),
    Number(isNamedLikeSubject(column.name)),
    column.values.keys().next().value?.length ?? 0,
  ]
  const ratings = rate(one)
  return (
    rate(other)
      .map((rating, at) => rating - (ratings[at] ?? 0))
      .find(Boolean) ?? 0
  )
}

const hasSeveral = (outer: Identifier, inner: Identifier): boolean =>
  inner.units >= MIN_INNER_UNITS * outer.units
const contains = (outer: Identifier, inner: Identifier): boolean =>
  outer.units < inner.units && staysEqual(outer.column, inner.repeats)

/** Whether `outer` is just an attribute of `inner`, like a nearly unique birth date or a common first name. */
function describes(outer: Identifier, inner: Identifier): boolean {
  if (outer.isCode || isNamedLikeSubject(outer.column.name) || !(inner.isCode || inner.isPerson)) return false
  const isShared = inner.isApart && !outer.isApart
  return (
    outer.units <= inner.units &&
    (isShared || !hasSeveral(outer, inner)) &&
    staysEqual(outer.column, inner.repeats)
  )
}

/** Whether to protect `outer` instead of `inner`, such as the patient instead of the hospital stay. */
function replaces(outer: Identifier, inner: Identifier): boolean {
  return contains(outer, inner) && (outer.isCode || outer.isPerson || hasSeveral(outer, inner))
}

/** Whether `outer` is a group of people, like a ward, rather than one person with several stays. */
function isCrowd(outer: Identifier, inner: Identifier, all: readonly Identifier[]): boolean {
  if (!contains(outer, inner)) return false
  // `inner.attributes` also counts the `outer` column and its attributes, so subtract those.
  const own = inner.attributes - outer.attributes - 1
  // If `inner` is clearly the person, `outer` is something like their doctor, even if each doctor has few patients.
  if (inner.isPerson && !outer.isPerson && own > outer.attributes) return true
  const most = outer.attributes > 0 ? MAX_INNER_UNITS.described : MAX_INNER_UNITS.bare
  if (inner.units <= most * outer.units) return false
  if (all.some((middle) => contains(outer, middle) && contains(middle, inner))) return false
  if (outer.isPerson !== inner.isPerson) return inner.isPerson || (outer.attributes === 0 && own > 0)
  return outer.attributes <= Math.max(own, 1)
}

/** Guesses which column identifies the person to protect. `guessed` is the grouping column found so far, if any. */
export function guessUnit(
  columns: readonly RowProfile[],
  request: UnitRequest,
  guessed?: RowProfile,
): Grouping | undefined {
  const { person, identifiers } = findPerson(columns, request, guessed)
  if (!person) return undefined
  const { column } = person
  const rivals = identifiers
    .filter((other) => other !== person && other.repeats.length > 0)
    .map((other) => other.column)
  const others =
    rivals.length > 0
      ? `; ${formatNames(rivals)} could also identify people, and no such column is an input`
      : ''
  const text = `Which column names the person to protect: ${formatNames([column, ...rivals])} or ${NO_GROUP}? [${column.name}]`
  const evidence = `the guarantee protects each ${formatNames([column])}, which seems to identify the person${others}`
  const warning = warn(column.name, evidence, {
    flag: `to change that, start again with --group COLUMN or --group ${NO_GROUP}`,
    question: rivals.length > 0 ? { text, flag: 'group' } : undefined,
  })
  return {
    group: column,
    omitted: identifiers.map((each) => each.column),
    warnings: [...(person.isPerson && rivals.length === 0 ? [] : [warning]), ...warnOfSkipped(column)],
  }
}

function warnOfSkipped(column: RowProfile): Remark[] {
  const count = sum(column.missing.values())
  const evidence = `nodes skip the rows without a value of ${formatNames([column])} (${count} of those that were read), because no guarantee can assign them to a person`
  return count > 0 ? [warn(column.name, evidence)] : []
}

/** Warns if the user's `groups` split a person's rows, as `--group stay` does. Returns ID columns in `omitted`. */
export function checkUnit(
  columns: readonly RowProfile[],
  request: UnitRequest,
  groups: readonly RowProfile[],
): Grouping {
  const { person, identifiers } = findPerson(columns, request)
  const divided = person && !groups.every((group) => staysEqual(group, person.repeats)) ? [person.column] : []
  const codes = identifiers.filter(({ isCode, isPerson }) => isCode || isPerson).map(({ column }) => column)
  const warnings = divided.map((column) =>
    warn(
      column.name,
      `the guarantee protects each ${formatNames(groups)}, but one ${formatNames([column])} can have several`,
      {
        flag: `if that column identifies the person, people are protected less than epsilon states, so start again with --group ${JSON.stringify(column.name)}`,
      },
    ),
  )
  return { omitted: [...divided, ...codes], warnings }
}
