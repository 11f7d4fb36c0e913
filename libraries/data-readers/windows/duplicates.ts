// Drops the duplicate rows of overlapping exports, because duplicates break the surrounding windows. Removes only exact
// copies: different rows with the same timestamp may belong to different devices.
import type { Rows } from '../table/table.ts'
import { dropRows } from './drop-rows.ts'
import { withReport } from '../table/report.ts'
import { forEachAdjacentPair, sortRows } from './row-order.ts'

/** Remedies for other causes of duplicate timestamps. */
export const TIME_REMEDIES =
  'if the times are only dates, set time.timeOfDayColumn; if an hour repeats when clocks go back, set time.timeZone'

export function dropDuplicates(table: Rows): Rows {
  const { times, features, labels, rows } = table
  if (!times) return table
  const dropped = new Uint8Array(rows)
  let different = 0
  forEachAdjacentPair(sortRows(rows, table), (before, row) => {
    if (times[before] !== times[row]) return
    if ([features, labels].every((values) => areEqual(values, values.length / rows, before, row)))
      dropped[row] = 1
    else different += 1
  })
  const note = `${different} rows have the same time as another row but different values, and no window spans them; if they belong to different devices, name the column that distinguishes them in groupBy; ${TIME_REMEDIES}`
  return withReport(dropRows(table, dropped, 'duplicateTime'), { notes: different > 0 ? [note] : [] })
}

export function areEqual(values: Float32Array, width: number, one: number, other: number): boolean {
  for (let column = 0; column < width; column++)
    if (!Object.is(values[one * width + column], values[other * width + column])) return false
  return true
}
