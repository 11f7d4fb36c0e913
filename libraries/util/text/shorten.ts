// Shortens texts and lists for messages and for fields with a size limit.

interface TruncateOptions {
  readonly ellipsis?: string
  /** The number of characters to keep. By default, the result has `maxLength` characters with its ellipsis. */
  readonly keep?: number
  /** Replaces half of a surrogate pair with U+FFFD. */
  readonly wellFormed?: boolean
}

export function truncate(text: string, maxLength: number, options: TruncateOptions = {}): string {
  if (text.length <= maxLength) return text
  const { ellipsis = '…', keep = maxLength - ellipsis.length, wellFormed } = options
  const start = text.slice(0, keep)
  return (wellFormed ? start.toWellFormed() : start) + ellipsis
}

/** Keeps both ends, because names such as paths and images differ at the end. */
export function truncateMiddle(text: string, maxLength: number): string {
  const half = maxLength / 2
  return text.length <= maxLength ? text : `${text.slice(0, half - 1)}…${text.slice(-half)}`
}

/** Cuts at a UTF-8 character boundary. */
export function truncateBytes(text: string, maxBytes: number): string {
  if (Buffer.byteLength(text) <= maxBytes) return text
  const bytes = Buffer.from(text).subarray(0, maxBytes - Buffer.byteLength('…'))
  return `${bytes.toString('utf8').replace(/\uFFFD+$/, '')}…`
}

/** Returns " and 2 more", or nothing if no item is omitted. */
export function andMore(omitted: number): string {
  return omitted > 0 ? ` and ${omitted} more` : ''
}

/** Returns "a, b and 2 more". With an ellipsis, it returns "a, b, …". */
export function formatList(items: readonly (string | number)[], limit: number, ellipsis?: string): string {
  const shown = items.slice(0, limit).join(', ')
  if (items.length <= limit) return shown
  return ellipsis === undefined ? shown + andMore(items.length - limit) : `${shown}, ${ellipsis}`
}

/** Returns "a; b; and 2 more", for items that contain commas or "and" themselves. */
export function formatClauses(items: readonly string[], limit: number, separator = '; '): string {
  const more = items.length > limit ? [`and ${items.length - limit} more`] : []
  return [...items.slice(0, limit), ...more].join(separator)
}
