// Formats estimates with no more digits than they deserve.
import { formatBytes } from '#lib/text/bytes.ts'

export const formatSize = (bytes: number): string => formatBytes(bytes, 2)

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
