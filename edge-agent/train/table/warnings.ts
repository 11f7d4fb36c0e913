// Warnings about values that were read, but may not be what the user means. They are logged, so they quote no cell and no file name.

const MAX_WARNINGS = 10

/** A field for a table; absent if there is nothing to warn about. */
export function warningsOf(all: readonly string[]): { readonly warnings?: readonly string[] } {
  if (all.length === 0) return {}
  if (all.length <= MAX_WARNINGS) return { warnings: all }
  const shown = all.slice(0, MAX_WARNINGS - 1)
  return { warnings: [...shown, `${all.length - shown.length} more warnings`] }
}
