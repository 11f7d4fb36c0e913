// Formats typed timestamps as ISO 8601 strings with full precision; a Date has only milliseconds.

const NANOSECONDS_PER_MS = 1_000_000n

/**
 * The result has no offset; append `Z` for an instant. Returns undefined outside the range of Date.
 * @param nanoseconds since the Unix epoch
 */
export function formatTime(nanoseconds: bigint): string | undefined {
  const rest = ((nanoseconds % NANOSECONDS_PER_MS) + NANOSECONDS_PER_MS) % NANOSECONDS_PER_MS
  const time = new Date(Number((nanoseconds - rest) / NANOSECONDS_PER_MS))
  if (Number.isNaN(time.getTime())) return undefined
  return time.toISOString().slice(0, -1) + (rest === 0n ? '' : String(rest).padStart(6, '0'))
}
