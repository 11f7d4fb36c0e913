// JSON whose text depends on the value alone, for digests and comparisons.

/** The API server does not keep the order of keys. */
export function toSortedJson(value: object): string {
  return JSON.stringify(value, (_key, entry: unknown) =>
    typeof entry !== 'object' || entry === null || Array.isArray(entry)
      ? entry
      : Object.fromEntries(Object.entries(entry).sort(([a], [b]) => (a < b ? -1 : 1))),
  )
}
