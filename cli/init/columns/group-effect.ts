// Measures how well the groups of equal values in a column predict the label. It takes time linear in the cells.
import { shuffle } from '#data-readers/cells/table.ts'
import { EMPTY, measure, pool } from '#federation/coordinator/summary/moments.ts'
import { sum, sumBy } from '#util/sum.ts'
import { hasCategories } from './inputs.ts'
import { getQuantile } from './order.ts'
import { type RowProfile, toNumber } from './profile.ts'

export interface GroupEffect {
  /** The share of the label's variance that lies between the groups, beyond chance. */
  readonly alone: number
  /** The same for what the inputs leave unexplained. */
  readonly added: number
  /** The part of `added` that the order of the values does not show, because neighboring values differ. */
  readonly unordered: number
  /** The share of the label's variance that a straight line in the column explains. */
  readonly trend: number
}

type Place = readonly [node: number, row: number]

const MAX_SAMPLE = { rows: 20_000, cells: 500_000 }
const MAX_CLASSES_COMPARED = 4
/** Extreme labels are cut to these quantiles, so that a few rows cannot make a group stand out. */
const CLIPPED = 0.01
/** Below this share of the label's variance, what the inputs leave unexplained no longer counts in full. */
const MIN_UNEXPLAINED = 0.02
/** The groups' means must vary this many standard errors more than chance makes them. */
const MIN_ERRORS = 4
const PASSES = 3
const NONE: GroupEffect = { alone: 0, added: 0, unordered: 0, trend: 0 }

/** Returns the measurement for any column. The inputs' effect is that of an additive model with straight lines. */
export function createEffectMeter(
  label: RowProfile,
  hasClasses: boolean,
  inputs: readonly RowProfile[],
): (column: RowProfile) => GroupEffect {
  const labeled = label.cells.flatMap((first, node) =>
    first.flatMap((text, row): Place[] => (label.missing.has(text) ? [] : [[node, row]])),
  )
  const size = Math.min(MAX_SAMPLE.rows, Math.ceil(MAX_SAMPLE.cells / (inputs.length + 1)))
  // Evenly spaced rows could meet only some of the subjects that take turns.
  const places = shuffle(labeled).slice(0, size)
  const read = ({ cells }: RowProfile): string[] => places.map(([node, row]) => cells[node]?.[row] ?? '')
  const targets = toTargets(read(label), hasClasses)
  const terms = inputs.map((column) => toTerm(column, read(column)))
  const rests = targets.map((target) => {
    const rest = target.slice()
    for (let pass = 0; pass < PASSES; pass++) for (const subtract of terms) subtract(rest)
    return rest
  })
  const total = sumBy(targets, sumSquares)
  const unexplained = Math.max(sumBy(rests, sumSquares), MIN_UNEXPLAINED * total)
  return (column) => {
    const texts = read(column)
    const found = [...Map.groupBy(texts.keys(), (at) => texts[at] ?? '')].filter(
      ([text]) => !column.missing.has(text),
    )
    if (column.isNumeric) found.sort(([one], [other]) => Number.parseFloat(one) - Number.parseFloat(other))
    const groups = found.map(([, rows]) => rows)
    if (!(total > 0)) return NONE
    const after = rests.map((rest) => analyze(rest, groups))
    const subtract = toTerm(column, texts)
    const detrended = targets.map((target) => target.slice())
    for (const rest of detrended) subtract(rest)
    return {
      trend: 1 - sumBy(detrended, sumSquares) / total,
      alone: sumBy(targets, (target) => analyze(target, groups).between) / total,
      added: sumBy(after, ({ between }) => between) / unexplained,
      unordered: sumBy(after, ({ between, rough }) => Math.min(between, rough)) / unexplained,
    }
  }
}

const sumSquares = (values: Float64Array): number => sumBy(values, (value) => value ** 2)

function center(values: readonly number[]): Float64Array {
  const known = values.filter(Number.isFinite)
  const mean = sum(known) / known.length
  return Float64Array.from(values, (value) => (Number.isFinite(value) ? value - mean : 0))
}

/** Returns the label as numbers, or an indicator for each of its most frequent classes. */
function toTargets(texts: readonly string[], hasClasses: boolean): Float64Array[] {
  if (!hasClasses) {
    const numbers = texts.map(toNumber)
    const low = getQuantile(numbers, CLIPPED)
    const high = getQuantile(numbers, 1 - CLIPPED)
    return [center(numbers.map((value) => (low < high ? Math.min(high, Math.max(low, value)) : value)))]
  }
  const classes = [...Map.groupBy(texts, String).values()].sort((one, other) => other.length - one.length)
  return classes
    .slice(0, Math.min(MAX_CLASSES_COMPARED, classes.length - 1))
    .map(([name]) => center(texts.map((text) => Number(text === name))))
}

/** Returns a function that subtracts what the column explains. */
function toTerm(column: RowProfile, texts: readonly string[]): (rest: Float64Array) => void {
  if (hasCategories(column)) {
    const groups = [...Map.groupBy(texts.keys(), (at) => texts[at]).values()]
    return (rest) => {
      for (const rows of groups) {
        const mean = sumBy(rows, (row) => rest[row]) / rows.length
        for (const row of rows) rest[row] = (rest[row] ?? 0) - mean
      }
    }
  }
  const values = center(texts.map((text) => (column.missing.has(text) ? NaN : toNumber(text))))
  const squares = sumSquares(values) || 1
  return (rest) => {
    const slope = values.reduce((all, value, row) => all + value * (rest[row] ?? 0), 0) / squares
    for (let row = 0; row < rest.length; row++) rest[row] = (rest[row] ?? 0) - slope * (values[row] ?? 0)
  }
}

/** Returns sums of squares, less what chance contributes: between the groups, and between each group and its two neighbors. */
function analyze(
  values: Float64Array,
  groups: readonly (readonly number[])[],
): { between: number; rough: number } {
  // Each group has its own noise, because the rare values of a quantity often scatter more than its usual ones.
  const parts = groups
    .filter(({ length }) => length > 1)
    .map((rows) => measure(rows.map((row) => values[row] ?? 0)))
    .map((part) => ({ ...part, chance: part.squares / (part.count - 1) / part.count }))
  const all = parts.reduce(pool, EMPTY)
  const between = sumBy(parts, ({ count, mean, chance }) => count * ((mean - all.mean) ** 2 - chance))
  const error = Math.sqrt(2 * sumBy(parts, ({ count, chance }) => (count * chance) ** 2))
  if (!(between > MIN_ERRORS * error)) return { between: 0, rough: 0 }
  const rough = sumBy(parts.entries(), ([at, { count, mean, chance }]) => {
    const before = parts[at - 1]
    const after = parts[at + 1]
    if (!before || !after) return 0
    const expected = chance + (before.chance + after.chance) / 4
    // If the three means are independent, this difference has 1.5 times their variance.
    return (count * ((mean - (before.mean + after.mean) / 2) ** 2 - expected)) / 1.5
  })
  return { between, rough: Math.max(0, rough) }
}
