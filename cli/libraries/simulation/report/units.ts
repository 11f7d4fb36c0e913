// Chooses one display unit for a set of values, based on the largest value.

export interface Unit {
  readonly name: string
  readonly size: number
}

const TIMES: readonly Unit[] = [
  { name: 'seconds', size: 1 },
  { name: 'minutes', size: 60 },
  { name: 'hours', size: 3600 },
]
const SIZES: readonly Unit[] = ['bytes', 'kB', 'MB', 'GB', 'TB'].map((name, power) => ({
  name,
  size: 1000 ** power,
}))
/** A larger unit is used once the value reaches this many of that unit, for example 5 minutes. */
const MIN_UNITS = { time: 5, size: 1 }

export function chooseTimeUnit(maxSeconds: number): Unit {
  return findLargestUnit(TIMES, maxSeconds / MIN_UNITS.time)
}

export function chooseSizeUnit(maxBytes: number): Unit {
  return findLargestUnit(SIZES, maxBytes / MIN_UNITS.size)
}

function findLargestUnit(units: readonly Unit[], value: number): Unit {
  return units.findLast(({ size }) => size <= value) ?? units[0] ?? { name: '', size: 1 }
}

/** Formats a metric with three decimals, or with about four digits if it is very large or small. */
export function formatNumber(value: number | undefined): string {
  if (value === undefined) return '-'
  const size = Math.abs(value)
  if (size >= 1e7 || (size > 0 && size < 0.001)) return value.toExponential(2)
  return value.toFixed(size >= 1000 ? 0 : 3)
}
