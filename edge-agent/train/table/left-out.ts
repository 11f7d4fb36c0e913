// Counts what is left out and stands in nobody's way, such as lines that are no rows, for the log of the pod. Blank lines are not worth a word.

const REASONS = {
  torn: 'break off',
  zeros: 'have bytes of 0',
  headers: 'repeat the names of the columns',
  remarks: 'are remarks',
  totals: 'are totals',
  units: 'have units',
  incomplete: 'lack a value',
  unlabelled: 'have no label yet',
} as const

export type LeftOut = Partial<Record<keyof typeof REASONS, number>>

export function leaveOut(counts: LeftOut, reason: keyof typeof REASONS, lines = 1): void {
  counts[reason] = (counts[reason] ?? 0) + lines
}

export function added(all: readonly (LeftOut | undefined)[]): LeftOut {
  const sum: LeftOut = {}
  for (const counts of all)
    for (const [reason, lines] of Object.entries(counts ?? {})) leaveOut(sum, reason as keyof LeftOut, lines)
  return sum
}

/** Undefined where nothing is left out. */
export function inWords(counts: LeftOut): string | undefined {
  const parts = Object.entries(counts).map(
    ([reason, lines]) => `${lines} ${REASONS[reason as keyof LeftOut]}`,
  )
  return parts.length === 0 ? undefined : parts.join(', ')
}
