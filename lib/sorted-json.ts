// Canonical JSON for digests and comparisons.

/** Sorts object keys, so that the text does not depend on their order. */
export function toSortedJson(value: object): string {
  return JSON.stringify(value, (_key, entry: unknown) =>
    typeof entry !== 'object' || entry === null || Array.isArray(entry)
      ? entry
      : Object.fromEntries(Object.entries(entry).sort(([a], [b]) => (a < b ? -1 : 1))),
  )
}
