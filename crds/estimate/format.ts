// Formats estimates with no more digits than they deserve.

const BYTE_UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB']

/** Two significant digits, or three from 100 of a unit: "6.7 MB", "26 kB", "797 kB". */
export function formatSize(bytes: number): string {
  const power = Math.min(Math.floor(Math.log10(Math.max(1, bytes / 0.9995)) / 3), BYTE_UNITS.length - 1)
  const value = bytes / 1000 ** power
  return `${value < 10 && power > 0 ? Number(value.toFixed(1)) : Math.round(value)} ${BYTE_UNITS[power] ?? ''}`
}

export const formatRate = (bytesPerSecond: number): string => `${formatSize(bytesPerSecond)}/s`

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
