// Traces held values to the rows in which they were read, so that the split and the privacy floors count real readings.
import type { Rows } from '../table/table.ts'
import { pickRows } from './select.ts'
import type { WindowSet } from './windows.ts'

export interface HeldValues {
  /** For each value of the samples' `features`: the row in which it was read. */
  readonly featureRows?: Uint32Array
  /** For each sample: the row of the newest reading among its inputs, and then that of each label column. */
  readonly readingRows?: Uint32Array
}

/** Moves the start of each span back to its label's reading, so that no held label is on both sides of the split. */
export function traceHeldValues(
  table: Rows,
  { order, begins, form }: WindowSet,
  spans: Float64Array,
  { steps = 1, window }: { readonly steps?: number | undefined; readonly window?: object | undefined },
): HeldValues {
  const { origins, rows, times } = table
  if (!origins || !times) return {}
  const inputs = table.featureColumns.length
  const labels = table.labels.length / rows
  const readingRows = new Uint32Array(begins.length * (1 + labels))
  for (const [sample, begin] of begins.entries()) {
    const last = order.rows[begin + form.rows - 1] as number
    const first =
      (order.rows[begin + form.rows + form.ahead - steps] as number) * (origins.labels.length / rows)
    const newest = origins.features
      .subarray(last * inputs, (last + 1) * inputs)
      .reduce((a, b) => Math.max(a, b), 0)
    const own = origins.labels.subarray(first, first + labels)
    readingRows[sample * (1 + labels)] = newest
    readingRows.set(own, sample * (1 + labels) + 1)
    // An autoencoder's input is its label.
    for (const row of labels > 0 ? own : [newest])
      spans[2 * sample] = Math.min(spans[2 * sample] as number, times[row] as number)
  }
  const featureRows = window ? order.rows : begins.map((begin) => order.rows[begin] as number)
  return { readingRows, featureRows: pickRows(origins.features, rows, featureRows) }
}
