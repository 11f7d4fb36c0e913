// Groups the rows by a column's value, and measures how well the groups predict the label. Runs in linear time.
import { shuffle } from '#data-readers/cells/table.ts'
import { EMPTY, measure, pool } from '#federation/coordinator/summary/moments.ts'
import { sum, sumBy } from '#util/sum.ts'
import { hasCategories } from './inputs.ts'
import { getQuantile } from './order.ts'
import { type RowProfile, toNumber } from './profile.ts'

export interface GroupEffect {
  /** The share of the label's variance that the groups explain, minus what random groups would explain. */
  readonly alone: number
  /** Like `alone`, but for the variance that remains after predicting the label from the model's inputs. */
  readonly added: number
  /**
   * The part of `added` that a smooth curve over the column's values would miss. It is high for postal codes, where
   * 10115 says little about 10117, and low for amounts.
   */
  readonly unordered: number
  /** The share of the label's variance that a linear regression on the column explains. */
  readonly trend: number
}

type Place = readonly [node: number, row: number]

const MAX_SAMPLE = { rows: 20_000, cells: 500_000 }
const MAX_CLASSES_COMPARED = 4
/** A numeric label is clamped to its 1st to 99th percentile, so that a few outliers cannot make a group stand out. */
const CLIPPED = 0.01
/** A floor for the unexplained share of the variance. Dividing by a tiny residual would inflate `added`. */
const MIN_UNEXPLAINED = 0.02
/** An effect counts only if the variance between the groups exceeds chance by this many standard errors. */
const MIN_ERRORS = 4
const PASSES = 3
const NONE: GroupEffect = { alone: 0, added: 0, unordered: 0, trend: 0 }

/** Returns a function that measures how well a column predicts the label, both alone and in addition to `inputs`. */
export function createEffectMeter(
  label: RowProfile,
  hasClasses: boolean,
  inputs: readonly RowProfile[],
): (column: RowProfile) => GroupEffect {
  const labeled = label.cells.flatMap((first, node) =>
    first.flatMap((text, row): Place[] => (label.missing.has(text) ? [] : [[node, row]])),
  )
  const size = Math.min(MAX_SAMPLE.rows, Math.ceil(MAX_SAMPLE.cells / (inputs.length + 1)))
  // Sample at random: if subjects alternate row by row, every nth row could miss some of them.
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

/** Encodes the label: one array for a numeric label, or one array of 0 and 1 for each of the most frequent classes. */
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

/** Returns a function that removes from the residuals (`rest`) whatever this column can predict, in place. */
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

/**
 * Measures how much the group means differ, as two sums of squares minus their expected noise. `between` compares each
 * group's mean with the overall mean. `rough` compares it with the average of the two neighboring groups.
 */
function analyze(
  values: Float64Array,
  groups: readonly (readonly number[])[],
): { between: number; rough: number } {
  // Estimate the noise for each group separately, because the label often varies more in small groups.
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
    // The difference `mean - (before + after) / 2` has 1 + 1/4 + 1/4 = 1.5 times the variance of a single mean.
    return (count * ((mean - (before.mean + after.mean) / 2) ** 2 - expected)) / 1.5
  })
  return { between, rough: Math.max(0, rough) }
}
