// Finds the windows in one group's rows. Start positions depend only on timestamps, so the same rows yield the same
// windows regardless of earlier rows.
import type { RowOrder } from './row-order.ts'

export interface WindowSpec {
  /** Number of input rows. */
  readonly rows: number
  /** The last label is this many rows after the last input row. */
  readonly ahead: number
  /** Time between window starts. Default: a window starts at every row. */
  readonly every?: number | undefined
  /** Maximum time between consecutive rows. Default: unlimited. */
  readonly maximumGap?: number | undefined
}

/** The start position of each sample within `order`. */
export interface WindowSet {
  readonly order: RowOrder
  readonly begins: Uint32Array
  readonly form: WindowSpec
}

/** Counts of the discontinuities that windows cannot span. */
export interface Breaks {
  gaps: number
  sameTimes: number
  /** Windows lost to these discontinuities. */
  lostWindows: number
}

export function createBreaks(): Breaks {
  return { gaps: 0, sameTimes: 0, lostWindows: 0 }
}

/** Returns the windows' start rows and updates `breaks`. `times` are sorted, in the same unit as `form`. */
export function cutWindows(times: Float64Array, form: WindowSpec, breaks = createBreaks()): Uint32Array {
  const { rows, ahead, maximumGap = Infinity, every } = form
  const begins = new Uint32Array(times.length)
  let count = 0
  let unbroken = 0
  for (let row = 0; row < times.length; row++) {
    const gap = row > 0 ? at(times, row) - at(times, row - 1) : 1
    // float64 resolves current timestamps to about 0.25 µs, so regular intervals can differ by that much.
    if (gap > maximumGap + 2 * Number.EPSILON * Math.abs(at(times, row)) || gap <= 0) {
      unbroken = row
      breaks[gap > 0 ? 'gaps' : 'sameTimes'] += 1
    }
    const first = row - (rows + ahead - 1)
    if (!isWindowStart(times, first, every)) continue
    if (first >= unbroken) begins[count++] = first
    else breaks.lostWindows += 1
  }
  return begins.subarray(0, count)
}

/** Whether this is the first row at or after a multiple of `every`. Row 0 must match a multiple exactly. */
function isWindowStart(times: Float64Array, row: number, every: number | undefined): boolean {
  if (row < 0 || every === undefined) return row >= 0
  const step = Math.floor(at(times, row) / every)
  if (row === 0) return step * every === at(times, row)
  return step > Math.floor(at(times, row - 1) / every)
}

function at(times: Float64Array, row: number): number {
  return times[row] as number
}
