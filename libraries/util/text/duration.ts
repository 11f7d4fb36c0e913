// Formats durations, with the precision that suits a measurement, an estimate, a setting or an age.

const SECOND = 1000
const MINUTE = 60_000
const HOUR = 3_600_000
const DAY = 86_400_000
const TIME_UNITS = [
  ['d', 86_400],
  ['h', 3600],
  ['min', 60],
  ['s', 1],
] as const

/** The largest unit, and with `units` 2 also the next one unless it is zero. */
export function formatDuration(seconds: number, units: 1 | 2 = 2): string {
  if (seconds < 9.95) return `${Number(Math.max(seconds, 0).toFixed(units - 1))} s`
  const whole = Math.round(seconds)
  const first = TIME_UNITS.findIndex(([, size]) => whole >= size)
  return TIME_UNITS.slice(first, first + units)
    .map(([name, size], index) => {
      const above = index === 0 ? Infinity : (TIME_UNITS[first]?.[1] ?? Infinity)
      return { name, count: Math.floor((whole % above) / size) }
    })
    .filter(({ count }) => count > 0)
    .map(({ name, count }) => `${count} ${name}`)
    .join(' ')
}

/** An estimate has one unit and no more digits than it deserves. */
export function formatSeconds(seconds: number): string {
  if (seconds < 1) return `${Math.ceil(seconds * 10) / 10} s`
  if (seconds < 119.5) return `${Math.round(seconds)} s`
  if (seconds < 7170) return `${Math.round(seconds / 60)} min`
  return `${Number((seconds / 3600).toFixed(seconds < 36_000 ? 1 : 0))} h`
}

/** A deadline is a setting, so it is never rounded. */
export function formatDeadline(seconds: number): string {
  if (seconds >= 7200 && seconds % 3600 === 0) return `${seconds / 3600} h`
  return seconds >= 120 && seconds % 60 === 0 ? `${seconds / 60} min` : `${seconds} s`
}

/** Formats an age as kubectl does, adding a second unit where the first alone would be too coarse. */
export function formatAge(durationMs: number): string {
  const countUnits = (unit: number): number => Math.floor(Math.max(0, durationMs) / unit)
  const formatTwoUnits = (unit: number, sign: string, smaller: number, smallerSign: string): string => {
    const rest = countUnits(smaller) % (unit / smaller)
    return `${countUnits(unit)}${sign}${rest === 0 ? '' : `${rest}${smallerSign}`}`
  }
  if (countUnits(SECOND) < 120) return `${countUnits(SECOND)}s`
  if (countUnits(MINUTE) < 10) return formatTwoUnits(MINUTE, 'm', SECOND, 's')
  if (countUnits(MINUTE) < 180) return `${countUnits(MINUTE)}m`
  if (countUnits(HOUR) < 8) return formatTwoUnits(HOUR, 'h', MINUTE, 'm')
  if (countUnits(HOUR) < 48) return `${countUnits(HOUR)}h`
  if (countUnits(HOUR) < 192) return formatTwoUnits(DAY, 'd', HOUR, 'h')
  return `${countUnits(DAY)}d`
}
