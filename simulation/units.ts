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
const [MOST_TIME, MOST_SIZE] = [5, 1]

/** @param seconds the longest duration to display */
export function unitOfTime(seconds: number): Unit {
  return largest(TIMES, seconds / MOST_TIME)
}

/** @param bytes the largest size to display */
export function unitOfSize(bytes: number): Unit {
  return largest(SIZES, bytes / MOST_SIZE)
}

function largest(units: readonly Unit[], value: number): Unit {
  return units.findLast(({ size }) => size <= value) ?? units[0] ?? { name: '', size: 1 }
}
