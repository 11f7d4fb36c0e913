/** Sorts object keys and omits undefined fields, so that equal values give equal text. */
export function toSortedJson(value: unknown): string {
  return JSON.stringify(value, (_key, entry: unknown) =>
    typeof entry !== 'object' || entry === null || Array.isArray(entry)
      ? entry
      : Object.fromEntries(Object.entries(entry).sort(([a], [b]) => (a < b ? -1 : 1))),
  )
}
