// Parses the flags whose value is a duration. Both parsers read the same notation, and differ in their range.
import { InvalidArgumentError } from 'commander'

const DAY_SECONDS = 86_400
const UNIT_SECONDS: Record<string, number> = { s: 1, m: 60, h: 3600, d: DAY_SECONDS }
const MAX_DAYS = 365
/** More than a century. The limit keeps a deadline in milliseconds an exact integer. */
const MAX_TIMEOUT_SECONDS = 1_000_000 * 3600

/**
 * Returns whole seconds, or NaN. A unit is required, because 24 could mean hours as well as seconds. Only zero reads as
 * zero, because a timeout of zero waits forever. Like kubectl, it accepts `-t=1m` for `-t 1m`.
 */
function readSeconds(text: string): number {
  const [, count, unit = ''] = /^=?(\d+(?:\.\d+)?)([smhd]?)$/.exec(text) ?? []
  if (Number(count) === 0) return 0
  return Math.round(Number(count) * (UNIT_SECONDS[unit] ?? NaN)) || NaN
}

export function parseDuration(text: string): number {
  const seconds = readSeconds(text)
  if (seconds >= 1 && seconds <= MAX_DAYS * DAY_SECONDS) return seconds
  throw new InvalidArgumentError(`Expected a time from 1s to ${MAX_DAYS}d, such as 90s, 15m, 24h or 7d.`)
}

/** Also accepts 0, which turns the timeout off. */
export function parseTimeout(text: string): number {
  const seconds = readSeconds(text)
  if (seconds <= MAX_TIMEOUT_SECONDS) return seconds
  throw new InvalidArgumentError('Expected a duration, such as 90s, 10m or 2h.')
}
