// Applies the Statistics task's disclosure rule to a surveyed column. The model still needs a scale, so a column that
// fails the rule is reported coarsely: outliers then affect only the order of magnitude of the deviation.
import { sum } from '#util/sum.ts'
import { DEFAULT_MIN_CELL_COUNT, getMedian, isConcentrated } from '../statistics/suppress.ts'

/** The cells of one column. No cell occurs twice, because a repeated outlier would not seem to dominate. */
export interface Cells {
  /** Row-major. NaN marks a missing value. */
  readonly values: Float32Array | Int32Array
  readonly width: number
  readonly rows: Uint32Array
  /** The column's positions within a row. An array has several. */
  readonly places: readonly number[]
  /** One per value, if values are held. The copies of a reading have the same number. */
  readonly origins?: Uint32Array | undefined
  /** By row: the number of samples that copy it, if windows overlap or labels are delayed. */
  readonly copies?: Uint32Array | undefined
}

interface Moments {
  readonly count: number
  readonly mean: number
  readonly squares: number
}

/** The largest power of ten in float32. */
const MAX_EXPONENT = 38
const MAX_HELD_SHARE = 0.95

/**
 * Returns `exact` if it passes the rule, and undefined if it comes from too few rows.
 * @param parts one entry, or one for each step of a forecast's label
 */
export function protectMoments<Column extends Moments>(
  exact: Column,
  parts: readonly Cells[],
  minimum: number,
): (Column & { readonly coarse?: true }) | undefined {
  const floor = Math.min(minimum, DEFAULT_MIN_CELL_COUNT)
  let rows = 0
  let center = undefined as number | undefined
  for (const cells of parts.flatMap(listWeightings).map(mergeCopies)) {
    const median = findMedian(cells)
    const squares = listSquares(cells, median)
    rows = Math.max(rows, squares.length)
    if (isConcentrated(squares, floor)) center ??= median
  }
  if (rows < floor) return undefined
  if (center === undefined || exact.squares === 0) return exact
  const deviation = roundRoot(exact.squares / exact.count)
  // The median does not follow an outlier, but it is a cell itself.
  const step = deviation / 10
  return {
    ...exact,
    mean: Math.round(center / step) * step,
    squares: exact.count * deviation ** 2,
    coarse: true,
  }
}

/** Outliers may dominate the rows, or only the samples, which copy some rows more often than others. */
function listWeightings(cells: Cells): Cells[] {
  return cells.copies ? [{ ...cells, copies: undefined }, cells] : [cells]
}

/** Keeps one row of each held reading, and counts its copies, because a reading that is held long can dominate. */
function mergeCopies(cells: Cells): Cells {
  const {
    values,
    origins,
    width,
    rows,
    places: [place = 0],
  } = cells
  if (!origins) return cells
  const getOrigin = (row: number): number => origins[row * width + place] as number
  const present = rows.filter((row) => !Number.isNaN(values[row * width + place]))
  const copies = new Uint32Array(values.length / width)
  let first: number | undefined
  for (const row of present.sort((one, other) => getOrigin(one) - getOrigin(other) || other - one)) {
    if (first === undefined || getOrigin(row) !== getOrigin(first)) first = row
    copies[first] = (copies[first] as number) + (cells.copies?.[row] ?? 1)
  }
  // The mean would be that one reading, however many others there are.
  const all = sum(copies)
  const isOneReading = copies.some((count) => count > 1 && count > MAX_HELD_SHARE * all)
  return { ...cells, copies, rows: present.filter((row) => !isOneReading && copies[row] !== 0) }
}

/** Returns all that may be reported about the values of too few rows: their order of magnitude, or 1 for zeros. */
export function getMagnitude({ count, mean, squares }: Moments): number {
  return roundRoot(squares / count + mean ** 2 || 1)
}

/** Returns the power of ten that is nearest to the square root. */
function roundRoot(square: number): number {
  return 10 ** Math.min(Math.round(Math.log10(square) / 2), MAX_EXPONENT)
}

/** Takes one element from each row of an array, at a changing position, so that the array is not copied. */
function findMedian({ values, width, rows, places }: Cells): number {
  const picked = new Float32Array(rows.length)
  let count = 0
  for (const row of rows) {
    const value = values[row * width + (places[row % places.length] as number)] as number
    if (!Number.isNaN(value)) picked[count++] = value
  }
  return getMedian(picked.subarray(0, count))
}

/** Returns the squared distance from the median of each row that has a value. */
function listSquares({ values, width, rows, places, copies }: Cells, median: number): Float64Array {
  const squares = new Float64Array(rows.length)
  let count = 0
  for (const row of rows) {
    let square: number | undefined
    for (const place of places) {
      const value = values[row * width + place] as number
      if (!Number.isNaN(value)) square = (square ?? 0) + (value - median) ** 2
    }
    if (square !== undefined) squares[count++] = square * (copies?.[row] ?? 1)
  }
  return squares.subarray(0, count)
}
