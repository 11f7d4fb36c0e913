// Signs in the values of one column: a marker that is taken for a number, and sums of other rows.
import { getDeviation, measure } from '#federation/coordinator/summary/moments.ts'

/** A marker fills at least this share of a column. */
const MIN_SHARE = 0.01
const MIN_ROWS = 5
/** With fewer values, a column holds levels, whose gaps mean nothing. */
const MAX_LEVELS = 10
/** As surveys and loggers write them. */
const USUAL_MARKER = /^(?:-|([789])\1+$|9$)/
/** Surveys count down from these for each kind of missing answer, as in -9, -8 and -7. */
const NINES = /^-?9+$/
const MAX_NEIGHBORS = 2
/** A zero must be this many deviations from all other values, and an unusual marker this many ranges. */
const MIN_GAP = { deviations: 3, ranges: 2 }
const MIN_TERMS = 5
/** A sum exceeds each of its terms by this factor, which chance does not reach. */
const MIN_EXCESS = 3
/** A sum of fewer rows happens by chance, as with a rainy day, unless the column has several. */
const MIN_SINGLE_TERMS = 50
/** Totals are rounded. */
const TOLERANCE = 0.001

/** Returns frequent values that lie outside all others, the outermost first. `sorted` is ascending, and has no NaN. */
export function findMarkers(sorted: Float32Array): number[] {
  return [sorted[0] ?? NaN, sorted.at(-1) ?? NaN].flatMap((end) => {
    const found = [0, ...(NINES.test(String(end)) ? [MAX_NEIGHBORS] : [])].map((reach) => {
      const isMarker = (value: number): boolean =>
        value === end || (Number.isInteger(value) && Math.abs(value - end) <= reach)
      const others = reach === 0 ? withoutEnd(sorted, end) : sorted.filter((value) => !isMarker(value))
      const count = sorted.length - others.length
      // A column that is mostly 0 holds amounts, such as a loss, that most rows do not have.
      if (count < Math.max(MIN_ROWS, MIN_SHARE * sorted.length) || (end === 0 && count > others.length))
        return []
      const markers = (reach === 0 ? [end] : [...new Set(sorted.filter(isMarker))]).sort(
        (one, other) => Math.abs(other) - Math.abs(one),
      )
      return others.length >= MIN_ROWS && areOutside(markers, others) ? markers : []
    })
    return found.findLast(({ length }) => length > 0) ?? []
  })
}

/** Drops all values equal to `end`, the lowest or highest value. For speed, it returns a view instead of a copy. */
function withoutEnd(sorted: Float32Array, end: number): Float32Array {
  return end === sorted[0]
    ? sorted.subarray(sorted.lastIndexOf(end) + 1)
    : sorted.subarray(0, sorted.indexOf(end))
}

/** Counts the distinct values, but stops once there are more than MAX_LEVELS. */
function countLevels(sorted: Float32Array): number {
  let levels = 0
  for (let at = 0; at < sorted.length && levels <= MAX_LEVELS; at++)
    if (sorted[at] !== sorted[at - 1]) levels += 1
  return levels
}

function areOutside(markers: readonly number[], others: Float32Array): boolean {
  const outer = markers[0] ?? NaN
  const value = markers.at(-1) ?? NaN
  const lowest = others[0] as number
  const highest = others.at(-1) as number
  const gap = Math.max(lowest - value, value - highest)
  if (markers.length > 1 && gap <= MAX_NEIGHBORS) return false
  const levels = countLevels(others)
  const isUsual = USUAL_MARKER.test(String(outer))
  if (levels <= MAX_LEVELS) return levels > 1 && isUsual && gap > highest - lowest
  if (value < 0 && lowest >= 0 && Number.isInteger(value)) return gap > 1 || highest > 2 * MAX_LEVELS
  const deviation = getDeviation(measure(others))
  return gap > (isUsual ? deviation : getMinGap(value, deviation, highest - lowest))
}

const getMinGap = (value: number, deviation: number, range: number): number =>
  value === 0 ? MIN_GAP.deviations * deviation : MIN_GAP.ranges * range

/** Returns the rows that are the sum of the rows since the previous sum, or of all other rows. */
export function findSums(count: number, get: (row: number) => number): number[] {
  const found: number[] = []
  let covered = 0
  const all = { sum: 0, terms: 0, largest: 0 }
  let run = { ...all }
  let peak = { row: -1, size: 0, second: 0 }
  for (let row = 0; row < count; row++) {
    const value = get(row)
    if (!value) continue
    const size = Math.abs(value)
    if (isSum(value, run)) {
      found.push(row)
      covered += run.terms
      run = { sum: 0, terms: 0, largest: 0 }
      continue
    }
    run.sum += value
    run.terms += 1
    run.largest = Math.max(run.largest, size)
    all.sum += value
    all.terms += 1
    if (size > peak.size) peak = { row, size, second: peak.size }
    else peak.second = Math.max(peak.second, size)
  }
  const top = get(peak.row)
  const isTotal = isSum(top, { sum: all.sum - top, terms: all.terms - 1, largest: peak.second })
  if (isTotal) return [...found, peak.row]
  return found.length > 1 || covered >= Math.min(MIN_SINGLE_TERMS, all.terms / 2) ? found : []
}

function isSum(value: number, run: { sum: number; terms: number; largest: number }): boolean {
  const size = Math.abs(value)
  return (
    size > MIN_EXCESS * run.largest && run.terms >= MIN_TERMS && Math.abs(value - run.sum) <= TOLERANCE * size
  )
}

/** @param found the rows that are sums, by the title of their column */
export function describeSums(found: ReadonlyMap<string, readonly number[]>): string[] {
  const [first] = [...found].filter(([, rows]) => rows.length > 0)
  if (!first) return []
  const rows = new Set([...found.values()].flat())
  const [title, [row = 0]] = first
  const others = rows.size > 1 ? `, and ${rows.size - 1} more are like it` : ''
  return [
    `in ${title}, row ${row + 1} is the sum of other rows${others}; totals are no samples, so remove them from the data`,
  ]
}
