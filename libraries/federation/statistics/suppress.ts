// Disclosure rules that a node applies before it sends statistics. docs/kinds/federatedround.md has their limits.
import { sum, sumBy } from '#util/sum.ts'

export const DEFAULT_MIN_CELL_COUNT = 10

/** Outliers with more than this share of the spread follow from the mean and deviation to within about 5 %. */
const DOMINANT_SHARE = 0.9
/**
 * How many times farther from the median outliers are than the other rows. The share alone would not do, because nine
 * of 20 ordinary values often have most of the spread.
 */
const OUTLIER_DISTANCE = 10
/** More rows than this are a level of the column, such as a machine that is running. */
const MAX_OUTLIERS = 9

/**
 * Sets counts below `floor` to 0. The total is known, so the suppressed sum must not be below `floor` either: it is
 * filled up from the largest count. An observer learns only that at most `floor` rows are in small cells.
 */
export function suppressSmallCounts(counts: readonly number[], floor: number): number[] {
  const kept = counts.map((count) => (count < floor ? 0 : count))
  const suppressed = sum(counts) - sum(kept)
  if (suppressed === 0 || suppressed >= floor) return kept
  const largest = Math.max(...kept)
  const rest = largest - (floor - suppressed)
  return kept.with(kept.indexOf(largest), rest < floor ? 0 : rest)
}

/**
 * Whether the mean and deviation would reveal individual values: if there are few values, if only a few differ from
 * the rest, or if a few outliers dominate.
 * @param known the values that an observer knows well enough to subtract them
 */
export function isRevealing(values: Float32Array, floor: number, known: Iterable<number> = []): boolean {
  if (values.length < floor) return true
  if (floor === 1) return false
  const median = getMedian(values)
  const squares = new Float64Array(values).map((value) => (value - median) ** 2)
  const knownSquares = sumBy(known, (value) => (value - median) ** 2)
  return isConcentrated(squares, floor, knownSquares)
}

export function getMedian(values: Float32Array | Float64Array): number {
  return values.toSorted()[values.length >> 1] ?? 0
}

/**
 * Whether only a few rows differ from the median, or one row dominates, or a few outliers do together.
 * @param squares each row's squared distance from the median
 * @param known the part of their sum that an observer can subtract
 */
export function isConcentrated(squares: Float64Array, floor: number, known = 0): boolean {
  let differing = 0
  let total = 0
  let largest = 0
  for (const square of squares) {
    if (square > 0) differing += 1
    total += square
    largest = Math.max(largest, square)
  }
  if (differing === 0) return false
  if (differing < Math.min(floor, squares.length - 1) || largest > DOMINANT_SHARE * total) return true
  const most = Math.min(MAX_OUTLIERS, floor - 1, squares.length >> 1)
  const dominant = DOMINANT_SHARE * (total - known)
  // Most columns end here, without being sorted.
  return most * largest > dominant && sumOutliers(squares, most) > Math.max(0, dominant)
}

/** Returns the sum of the largest set of at most `most` squares that are all far from the others, or 0. */
function sumOutliers(squares: Float64Array, most: number): number {
  // Rows at the median are excluded. Otherwise every count above 0 would be an outlier in a column of mostly zeros.
  const sorted = squares.filter((square) => square > 0).sort()
  const first = Math.max(1, sorted.length - most)
  let others = sum(sorted.subarray(0, first))
  for (let at = first; at < sorted.length; at++) {
    const square = sorted[at] as number
    if (square > (OUTLIER_DISTANCE ** 2 * others) / at) return sum(sorted.subarray(at))
    others += square
  }
  return 0
}
