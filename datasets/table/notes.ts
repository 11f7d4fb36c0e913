// Notes are warnings about what a reader guessed or may have misread. They leave the node, so they must not quote
// cells, file names, or column names that are not in the manifests.
import { listUncovered } from '#federation/privacy/uncovered.ts'
import { MAX_NOTES } from '#federation/wire/reports/data-report.ts'

/** Returns a `notes` field to spread into a table, truncated to MAX_NOTES. Empty if there are no notes. */
export function toNotesField(all: readonly string[]): { readonly notes?: readonly string[] } {
  if (all.length === 0) return {}
  if (all.length <= MAX_NOTES) return { notes: all }
  // A gap in a guarantee must not be cut off.
  const others = all.filter((note) => listUncovered([note]).length === 0)
  const shown = [...listUncovered(all), ...others].slice(0, MAX_NOTES - 1)
  return { notes: [...shown, `${all.length - shown.length} more notes`] }
}
