// Decides which rows of a file are combined: those of one group and step, or of one group and time.
import type { Rows } from '../table/table.ts'
import { sortRows } from './row-order.ts'

/** The sorted rows of the file. Each one is paired with its combined row. */
export interface Placement {
  readonly sources: Uint32Array
  readonly targets: Uint32Array
  /** One per combined row. */
  readonly times: Float64Array
  readonly groups: Uint32Array
}

/** @param merges false keeps rows with the same time apart */
export function planPlacement(table: Rows, stepSeconds: number | undefined, merges = true): Placement {
  const order = sortRows(table.rows, table)
  const step = stepSeconds && stepSeconds * 1000
  const targets = new Uint32Array(table.rows)
  const groups = new Uint32Array(table.rows)
  const times = new Float64Array(table.rows)
  let last = -1
  for (let at = 0; at < table.rows; at++) {
    const exact = order.times[at] as number
    const time = step ? startOfStep(exact, step) : exact
    const group = table.groups?.[order.rows[at] as number] ?? 0
    if (!merges || time !== times[last] || group !== groups[last]) {
      last += 1
      times[last] = time
      groups[last] = group
    }
    targets[at] = last
  }
  return { sources: order.rows, targets, times: times.slice(0, last + 1), groups: groups.slice(0, last + 1) }
}

/** float64 rounds some times down, such as 2.01 s. The epsilon keeps them out of the previous step. */
function startOfStep(time: number, step: number): number {
  return Math.floor((time + 2 * Number.EPSILON * Math.abs(time)) / step) * step
}
