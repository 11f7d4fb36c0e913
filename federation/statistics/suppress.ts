// Disclosure rules that a node applies before it sends statistics. docs/kinds/federatedround.md has their limits.
import { sum } from '#lib/sum.ts'

export const DEFAULT_MIN_CELL_COUNT = 10

/** The mean and deviation are withheld if one value accounts for more than this share of the spread. */
const DOMINANT_SHARE = 0.9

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
 * the rest, or if one outlier dominates.
 */
export function isRevealing(values: Float32Array, floor: number): boolean {
  if (values.length < floor) return true
  if (floor === 1) return false
  const median = getMedian(values)
  const squares = new Float64Array(values).map((value) => (value - median) ** 2)
  return isConcentrated(squares, floor)
}

export function getMedian(values: Float32Array): number {
  return values.toSorted()[values.length >> 1] ?? 0
}

/**
 * Whether only a few rows differ from the median, or one row dominates.
 * @param squares each row's squared distance from the median
 */
export function isConcentrated(squares: Float64Array, floor: number): boolean {
  let [differing, total, largest] = [0, 0, 0]
  for (const square of squares) {
    if (square > 0) differing += 1
    total += square
    largest = Math.max(largest, square)
  }
  return (
    differing > 0 && (differing < Math.min(floor, squares.length - 1) || largest > DOMINANT_SHARE * total)
  )
}
