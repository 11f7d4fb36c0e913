// Computes the population stability index (PSI): the sum of (a − b) · ln(a / b) over the bins of two distributions,
// where a and b are the bin's shares. Below 0.1 the distributions are similar; above 0.2 they differ.

export type Answer = number | string

/** Classes with their own bin; the rest share one. With more bins, sampling noise alone would inflate the index. */
const MOST_CLASSES = 15
const TENTHS = [1, 2, 3, 4, 5, 6, 7, 8, 9]

/** Returns the decile boundaries for numbers, or the most frequent values for classes. */
export function groupsOf(sample: readonly Answer[], isOrdered: boolean): Answer[] {
  if (isOrdered) {
    const sorted = Float64Array.from(sample, Number).sort()
    return TENTHS.map((tenth) => sorted[Math.ceil((tenth * sorted.length) / 10) - 1] ?? 0)
  }
  const counts = new Map<Answer, number>()
  for (const answer of sample) counts.set(answer, (counts.get(answer) ?? 0) + 1)
  const frequent = [...counts].sort(([, a], [, b]) => b - a)
  return frequent.slice(0, MOST_CLASSES).map(([answer]) => answer)
}

/** The last bin holds values above all boundaries, and all other classes. */
export function groupOf(answer: Answer, groups: readonly Answer[], isOrdered: boolean): number {
  const group = isOrdered ? groups.findIndex((limit) => answer <= limit) : groups.indexOf(answer)
  return group < 0 ? groups.length : group
}

export function countedIn(
  groups: readonly Answer[],
  answers: readonly Answer[],
  isOrdered: boolean,
): number[] {
  const counts = new Array<number>(groups.length + 1).fill(0)
  for (const answer of answers) {
    const group = groupOf(answer, groups, isOrdered)
    counts[group] = (counts[group] ?? 0) + 1
  }
  return counts
}

/** Both arguments are counts per bin. Empty bins are allowed. */
export function stabilityIndex(before: readonly number[], now: readonly number[]): number {
  const [earlier, later] = [sharesOf(before), sharesOf(now)]
  return earlier.reduce((sum, a, group) => {
    const b = later[group] ?? a
    return sum + (a - b) * Math.log(a / b)
  }, 0)
}

function sharesOf(counts: readonly number[]): number[] {
  const filled = counts.map((count) => count + 0.5)
  const total = filled.reduce((sum, count) => sum + count, 0)
  return filled.map((count) => count / total)
}
