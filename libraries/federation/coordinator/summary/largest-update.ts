// Points to the likely cause when a merge or a zone sum overflows.
import type { UpdateRecord } from '../store/records.ts'

/** Returns a suffix for the error message. It is empty if no update has a known norm. */
export function describeLargestUpdate(
  updates: readonly Pick<UpdateRecord, 'participant' | 'norm'>[],
): string {
  const [largest] = updates.toSorted((a, b) => (b.norm ?? 0) - (a.norm ?? 0))
  if (largest?.norm === undefined) return ''
  return `; the largest update is from ${largest.participant}, with a norm of ${formatValue(largest.norm)}`
}

/** Three significant digits. */
export function formatValue(value: number): string {
  const rounded = Number(value.toPrecision(3))
  return rounded >= 1e6 ? rounded.toExponential() : String(rounded)
}
