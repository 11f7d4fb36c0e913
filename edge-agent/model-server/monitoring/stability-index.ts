// Population stability index (PSI): Σ (a − b) · ln(a / b) over the bin shares. Below 0.1: stable; above 0.2: drifted.

export type PredictedValue = number | string

/** Classes beyond this limit share one extra bin. With more bins, sampling noise would inflate the index. */
const MAX_CLASS_BINS = 15
const DECILES = [1, 2, 3, 4, 5, 6, 7, 8, 9]

/** Returns the decile boundaries for numbers, or the most frequent values for classes. */
export function computeBins(sample: readonly PredictedValue[], isOrdered: boolean): PredictedValue[] {
  if (isOrdered) {
    const sorted = Float64Array.from(sample, Number).sort()
    return DECILES.map((tenth) => sorted[Math.ceil((tenth * sorted.length) / 10) - 1] ?? 0)
  }
  const counts = new Map<PredictedValue, number>()
  for (const value of sample) counts.set(value, (counts.get(value) ?? 0) + 1)
  const frequent = [...counts].sort(([, a], [, b]) => b - a)
  return frequent.slice(0, MAX_CLASS_BINS).map(([value]) => value)
}

/** The last bin takes numbers above the highest boundary, and classes that have no bin of their own. */
export function findBin(value: PredictedValue, bins: readonly PredictedValue[], isOrdered: boolean): number {
  const bin = isOrdered ? bins.findIndex((limit) => value <= limit) : bins.indexOf(value)
  return bin < 0 ? bins.length : bin
}

export function countPerBin(
  bins: readonly PredictedValue[],
  values: readonly PredictedValue[],
  isOrdered: boolean,
): number[] {
  const counts = new Array<number>(bins.length + 1).fill(0)
  for (const value of values) {
    const bin = findBin(value, bins, isOrdered)
    counts[bin] = (counts[bin] ?? 0) + 1
  }
  return counts
}

/** Both arguments are counts per bin. Empty bins are allowed. */
export function stabilityIndex(before: readonly number[], now: readonly number[]): number {
  const earlier = toSmoothedShares(before)
  const later = toSmoothedShares(now)
  return earlier.reduce((sum, a, bin) => {
    const b = later[bin] ?? a
    return sum + (a - b) * Math.log(a / b)
  }, 0)
}

function toSmoothedShares(counts: readonly number[]): number[] {
  const filled = counts.map((count) => count + 0.5)
  const total = filled.reduce((sum, count) => sum + count, 0)
  return filled.map((count) => count / total)
}
