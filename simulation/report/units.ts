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
/** A unit is used once the value reaches this many of it (for example, minutes from 5 minutes on). */
const [MIN_TIME_UNITS, MIN_SIZE_UNITS] = [5, 1]

/** @param seconds the longest duration to display */
export function chooseTimeUnit(seconds: number): Unit {
  return findLargestUnit(TIMES, seconds / MIN_TIME_UNITS)
}

/** @param bytes the largest size to display */
export function chooseSizeUnit(bytes: number): Unit {
  return findLargestUnit(SIZES, bytes / MIN_SIZE_UNITS)
}

function findLargestUnit(units: readonly Unit[], value: number): Unit {
  return units.findLast(({ size }) => size <= value) ?? units[0] ?? { name: '', size: 1 }
}
