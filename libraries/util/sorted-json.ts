/** Sorts object keys and omits undefined fields, so that equal values give equal text. */
export function toSortedJson(value: unknown): string {
  return JSON.stringify(value, (_key, entry: unknown) =>
    typeof entry !== 'object' || entry === null || Array.isArray(entry) ? entry : sortKeys(entry),
  )
}

export function sortKeys<T extends object>(fields: T): T {
  return Object.fromEntries(Object.entries(fields).sort(([a], [b]) => (a < b ? -1 : 1))) as T
}
