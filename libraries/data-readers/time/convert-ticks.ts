// Converts Parquet and Arrow time ticks to cell values. The result does not depend on the file's time unit.
import { formatTime } from './format-time.ts'

export interface TimeType {
  /** `local` is wall-clock time without a zone. `elapsed` is a duration or a time of day. */
  readonly kind: 'instant' | 'local' | 'elapsed'
  /** Length of one tick. */
  readonly nanoseconds: bigint
}

export const NANOSECONDS = {
  Nanoseconds: 1n,
  Microseconds: 1000n,
  Milliseconds: 1_000_000n,
  Seconds: 1_000_000_000n,
  Minutes: 60_000_000_000n,
  Days: 86_400_000_000_000n,
} as const

/** fastparquet stores a missing time (pandas' NaT) as this number, not as null. */
const NOT_A_TIME = -(2n ** 63n)

/** Converts timestamps to ISO 8601, and durations to the unit `form` (`Clock` gives a string like 13:00:00). */
export function convertTime(
  count: unknown,
  { kind, nanoseconds: unit }: TimeType,
  form = 'Seconds',
): unknown {
  if (typeof count !== 'bigint' && !Number.isInteger(count)) return count
  if (count === NOT_A_TIME) return null
  const nanoseconds = BigInt(count as bigint | number) * unit
  if (kind === 'elapsed') return convertElapsed(nanoseconds, form)
  const text = formatTime(nanoseconds)
  return text === undefined ? null : `${text}${kind === 'instant' ? 'Z' : ''}`
}

function convertElapsed(nanoseconds: bigint, form: string): number | string | undefined {
  if (form === 'Clock')
    return nanoseconds >= 0n && nanoseconds < NANOSECONDS.Days
      ? formatTime(nanoseconds)?.slice(11)
      : undefined
  const unit = (NANOSECONDS as Partial<Record<string, bigint>>)[form] ?? NANOSECONDS.Seconds
  return Number(nanoseconds) / Number(unit)
}
