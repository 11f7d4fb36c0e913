// Suggests names for a mistyped one.

const MAX_SUGGESTIONS = 3
const MAX_NAME_LENGTH = 253

/** Returns a suffix for an error message, or an empty string if no name is close. */
export function suggestNames(wanted: string, names: readonly string[]): string {
  const typed = wanted.toLowerCase().slice(0, MAX_NAME_LENGTH)
  const limit = Math.min(3, Math.ceil(typed.length / 3))
  const close = [...new Set(names)]
    .map((name) => ({ name, distance: measureDistance(typed, name) }))
    .filter(({ name, distance }) => distance <= limit || (typed.length >= 3 && name.includes(typed)))
    .sort((a, b) => a.distance - b.distance)
    .slice(0, MAX_SUGGESTIONS)
  return close.length === 0 ? '' : `; did you mean ${close.map(({ name }) => name).join(' or ')}?`
}

/** Levenshtein distance. */
function measureDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index)
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1]
    for (let j = 0; j < b.length; j++)
      next.push(Math.min((row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1, (row[j] ?? 0) + Number(a[i] !== b[j])))
    row = next
  }
  return row[b.length] ?? 0
}
