// Reads the inputs of a table's samples. Overlapping windows share their rows, and are copied only when they are read.
import type { WindowShape } from '#training/data/windows.ts'
import { copyRows, sequentialIndices } from '#training/runtime/samples.ts'

export interface TableInputs {
  /** Number of samples. */
  readonly rows: number
  /** One name per value of a sample. */
  readonly featureColumns: readonly string[]
  /** Row-major. One row per sample, or, if `starts` is set, the rows that the windows are cut from. */
  readonly features: Float32Array
  /** Absent if samples are single rows. */
  readonly window?: WindowShape
  /** For windows: each sample's first row in `features`. */
  readonly starts?: Uint32Array
  /** For named inputs: the offset of each value from the sample's first row, and the length of a row of `features`. */
  readonly picks?: { readonly offsets: Uint32Array; readonly width: number }
}

/** Below this many values, a loop is faster than creating a subarray to copy. */
const SHORT_WINDOW = 64

/** Copies the inputs of the given samples into the first rows of `into`. */
export function copyInputs(table: TableInputs, samples: Uint32Array, into: Float32Array): void {
  const { features, featureColumns, window, starts, picks } = table
  if (picks) {
    pickValues(table, picks, samples, into)
    return
  }
  if (!window || !starts) {
    copyRows(features, table.rows, samples, into)
    return
  }
  const size = featureColumns.length
  const columns = size / window.rows
  const isTransposed = window.order === 'ColumnsFirst' && columns > 1
  for (let sample = 0; sample < samples.length; sample++) {
    const from = (starts[samples[sample] as number] as number) * columns
    const to = sample * size
    if (isTransposed) transpose(features.subarray(from, from + size), columns, into, to)
    else if (size >= SHORT_WINDOW) into.set(features.subarray(from, from + size), to)
    else for (let at = 0; at < size; at++) into[to + at] = features[from + at] as number
  }
}

function pickValues(
  { features, starts }: TableInputs,
  { offsets, width }: NonNullable<TableInputs['picks']>,
  samples: Uint32Array,
  into: Float32Array,
): void {
  let to = 0
  for (const sample of samples) {
    const from = (starts?.[sample] ?? sample) * width
    for (const offset of offsets) into[to++] = features[from + offset] as number
  }
}

function transpose(window: Float32Array, columns: number, into: Float32Array, start: number): void {
  let to = start
  for (let column = 0; column < columns; column++)
    for (let from = column; from < window.length; from += columns) into[to++] = window[from] as number
}

/** Returns a function that reads one sample's inputs. Each result is valid until the next call. */
export function createInputReader(table: TableInputs): (sample: number) => Float32Array {
  const values = new Float32Array(table.featureColumns.length)
  const index = new Uint32Array(1)
  return (sample) => {
    index[0] = sample
    copyInputs(table, index, values)
    return values
  }
}

/** Returns the inputs of all samples as one matrix. For windows, it can be 1000 times larger than the table. */
export function gatherInputs(table: TableInputs): Float32Array {
  if (!table.starts && !table.picks) return table.features
  const values = new Float32Array(table.rows * table.featureColumns.length)
  copyInputs(table, sequentialIndices(table.rows), values)
  return values
}

/** Returns the `starts` of a table whose `features` are the concatenation of the given tables' features. */
export function concatenateStarts(tables: readonly TableInputs[]): Pick<TableInputs, 'starts'> {
  if (!tables.some(({ starts }) => starts)) return {}
  const all = new Uint32Array(tables.reduce((sum, { rows }) => sum + rows, 0))
  let sample = 0
  let firstRow = 0
  for (const { starts = [], window, features, featureColumns } of tables) {
    for (const start of starts) all[sample++] = firstRow + start
    if (window) firstRow += features.length / (featureColumns.length / window.rows)
  }
  return { starts: all }
}
