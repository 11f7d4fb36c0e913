// Suggests names for a mistyped one.

const MAX_SUGGESTIONS = 3
const MAX_NAME_LENGTH = 253

const fold = (name: string): string => name.slice(0, MAX_NAME_LENGTH).toLowerCase()

/** Returns a suffix for an error message, or an empty string if no name is close. */
export function suggestNames(wanted: string, names: readonly string[]): string {
  const typed = fold(wanted)
  const limit = Math.min(3, Math.ceil(typed.length / 3))
  const close = [...new Set(names)]
    .map((name) => ({ name, distance: measureDistance(typed, fold(name)) }))
    .filter(({ name, distance }) => distance <= limit || (typed.length >= 3 && fold(name).includes(typed)))
    .sort((a, b) => a.distance - b.distance)
    .slice(0, MAX_SUGGESTIONS)
  return close.length === 0 ? '' : `; did you mean ${close.map(({ name }) => name).join(' or ')}?`
}

/** The Levenshtein distance, except that swapping two neighbors counts as one edit. */
function measureDistance(a: string, b: string): number {
  let before: number[] = []
  let row = Array.from({ length: b.length + 1 }, (_, index) => index)
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1]
    for (let j = 0; j < b.length; j++) {
      const swap = a[i] === b[j - 1] && a[i - 1] === b[j] ? before[j - 1] : undefined
      const edit = Math.min(row[j + 1] ?? 0, next[j] ?? 0, swap ?? Infinity) + 1
      next.push(Math.min(edit, (row[j] ?? 0) + Number(a[i] !== b[j])))
    }
    before = row
    row = next
  }
  return row[b.length] ?? 0
}
