// Parses the Retry-After header of an HTTP response (RFC 9110, 10.2.3). Each caller limits the wait in its own way.

interface RetryHeaders {
  readonly 'retry-after'?: string | undefined
  readonly date?: string | undefined
}

/** Every form of an HTTP date has a time of day. Without this check, `Date.parse` would read "-1" as a date in 2001. */
const TIME_OF_DAY = /\d\d:\d\d:\d\d/

/**
 * Returns undefined unless the response asks for a wait. The header holds seconds or a date. A date is compared with the
 * server's own, because a device's clock may be wrong, and with `nowMs` only if the response has no Date header.
 */
export function readRetryAfterMs(headers: RetryHeaders, nowMs = NaN): number | undefined {
  const { 'retry-after': value = '', date } = headers
  const sentMs = date === undefined ? nowMs : parseDate(date)
  const waitMs = /^\d{1,9}(\.\d+)?$/.test(value) ? Math.ceil(Number(value) * 1000) : parseDate(value) - sentMs
  return waitMs > 0 ? waitMs : undefined
}

/** Every HTTP date is in UTC, although the asctime form does not say so. */
function parseDate(text: string): number {
  return TIME_OF_DAY.test(text) ? Date.parse(/:\d\d \d{4}$/.test(text) ? `${text} GMT` : text) : NaN
}
