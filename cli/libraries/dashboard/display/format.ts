// Formats numbers, times and identifiers for the pages and the report. The locale is fixed, like their language.
import { formatWithError } from '#crds/common/with-error.ts'
import { formatBytes as formatKnownBytes } from '#util/text/bytes.ts'
import { formatDuration as formatKnownDuration } from '#util/text/duration.ts'

/** Stands for a value that does not exist. */
export const NONE = '–'

const COUNT = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 })
const FOUR_DIGITS = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 4 })
const THREE_DIGITS = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 3 })

export function formatCount(value: number | undefined): string {
  return value === undefined ? NONE : COUNT.format(value)
}

/** Four significant digits, but never fewer than the integer part has. */
export function formatNumber(value: number | null | undefined): string {
  if (value === undefined || value === null || !Number.isFinite(value)) return NONE
  const size = Math.abs(value)
  if (size === 0) return '0'
  if (size < 1e-4 || size >= 1e9) return value.toExponential(2)
  return (size >= 1e4 ? COUNT : FOUR_DIGITS).format(value)
}

/** Only exactly 0 and 1 appear as 0% and 100%, so that one failure in thousands stays visible. */
export function formatShare(share: number | undefined): string {
  if (share === undefined || !Number.isFinite(share)) return NONE
  if (share > 0 && share < 1e-4) return '<0.01%'
  if (share > 0.999 && share < 1) return '>99.9%'
  return `${THREE_DIGITS.format(100 * share)}%`
}

export function formatBytes(bytes: number | undefined): string {
  return bytes === undefined ? NONE : formatKnownBytes(bytes)
}

export function formatDuration(seconds: number | undefined): string {
  return seconds === undefined || !Number.isFinite(seconds) ? NONE : formatKnownDuration(seconds)
}

/** A time that is a few seconds ahead counts as now, because the cluster's clock may differ from the browser's. */
export function formatAge(time: string, now: number): string {
  const seconds = (now - Date.parse(time)) / 1000
  if (Number.isNaN(seconds)) return NONE
  if (Math.abs(seconds) < 5) return 'just now'
  const duration = formatKnownDuration(Math.abs(seconds), 1)
  return seconds > 0 ? `${duration} ago` : `in ${duration}`
}

export function pluralize(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`
}

/** Turns a CamelCase state or reason into words: RollingOut becomes "Rolling out". */
export function toWords(identifier: string): string {
  const words = identifier.replaceAll(/(?<=[a-z])[A-Z](?=[a-z])/g, (letter) => ` ${letter.toLowerCase()}`)
  return words.charAt(0).toUpperCase() + words.slice(1)
}

/** `error` is the standard deviation of a guarantee's noise. */
export function formatNoisy(value: number | undefined, error: number | undefined): string {
  return value === undefined || error === undefined ? formatNumber(value) : formatWithError(value, error)
}
