// Removes rows from a table and counts them as skipped.
import type { SkipReason } from '#federation/wire/reports/skipped.ts'

import type { Rows } from '../table/table.ts'
import { withReport } from '../table/report.ts'

/** Removes the rows flagged 1 in `dropped`. Works in place, because a copy may not fit in memory. */
export function dropRows(table: Rows, dropped: Uint8Array, reason: SkipReason): Rows {
  const count = dropped.reduce((sum, one) => sum + one, 0)
  if (count === 0) return table
  const rows = table.rows - count
  const compact = <T extends Float32Array | Float64Array | Uint32Array>(values: T): T => {
    const width = values.length / table.rows
    let to = 0
    for (let row = 0; row < table.rows; row++) {
      if (dropped[row] === 1) continue
      for (let at = row * width; at < (row + 1) * width; at++) values[to++] = values[at] as number
    }
    return values.subarray(0, to) as T
  }
  const { features, labels, times, groups, numbers } = table
  return {
    ...withReport(table, { skipped: { [reason]: count } }),
    rows,
    features: compact(features),
    labels: compact(labels),
    ...(times && { times: compact(times) }),
    ...(groups && { groups: compact(groups) }),
    ...(numbers && { numbers: compact(numbers) }),
  }
}
