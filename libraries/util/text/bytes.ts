// Formats sizes. Traffic is shown in decimal units, and memory and disk space mostly in binary units.
const DECIMAL_UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB']
const BINARY_UNITS = ['bytes', 'KiB', 'MiB', 'GiB']
const UNIT_SIZES = { KiB: 2 ** 10, MiB: 2 ** 20, MB: 1e6, GB: 1e9 }
const THREE_DIGITS = { maximumSignificantDigits: 3 }

type Rounding = 'ceil' | 'floor'

/** Has three significant digits. An estimate may ask for two, and still has three from 100 of a unit: "797 kB". */
export function formatBytes(bytes: number, digits: 2 | 3 = 3): string {
  const rounded = Number(bytes.toPrecision(3))
  const power = Math.min(Math.floor(Math.log10(Math.max(rounded, 1)) / 3), DECIMAL_UNITS.length - 1)
  const unit = DECIMAL_UNITS[power] ?? ''
  if (digits === 3) return `${(rounded / 1000 ** power).toLocaleString('en-US', THREE_DIGITS)} ${unit}`
  const value = bytes / 1000 ** power
  return `${value < 10 && power > 0 ? Number(value.toFixed(1)) : Math.round(value)} ${unit}`
}

/** Returns, for example, "512 bytes" or "1.5 GiB". */
export function formatBinaryBytes(bytes: number): string {
  const power = bytes < 1 ? 0 : Math.min(BINARY_UNITS.length - 1, Math.floor(Math.log2(bytes) / 10))
  const value = bytes / 2 ** (10 * power)
  return `${power === 0 ? value : value.toFixed(1)} ${BINARY_UNITS[power] ?? ''}`
}

/** Has one decimal and is never negative, unless the caller asks to round to an integer. */
export function formatBytesIn(bytes: number, unit: keyof typeof UNIT_SIZES, round?: Rounding): string {
  const value = bytes / UNIT_SIZES[unit]
  return `${round ? Math[round](value) : Math.max(0, value).toFixed(1)} ${unit}`
}

export const formatMiB = (bytes: number, round?: Rounding): string => formatBytesIn(bytes, 'MiB', round)
