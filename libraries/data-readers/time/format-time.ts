// Formats typed timestamps as ISO 8601 strings with full precision; a Date has only milliseconds.

const NANOSECONDS_PER_MS = 1_000_000n

/** Formats Unix nanoseconds without a UTC offset. Returns undefined outside the range of Date. */
export function formatTime(nanoseconds: bigint): string | undefined {
  const rest = ((nanoseconds % NANOSECONDS_PER_MS) + NANOSECONDS_PER_MS) % NANOSECONDS_PER_MS
  const time = new Date(Number((nanoseconds - rest) / NANOSECONDS_PER_MS))
  if (Number.isNaN(time.getTime())) return undefined
  return time.toISOString().slice(0, -1) + (rest === 0n ? '' : String(rest).padStart(6, '0'))
}
