// Drops samples that lack a required value or a label. Agents likewise skip samples with a missing value.
import type { Rows } from '../table/table.ts'
import { MismatchError } from '../table/errors.ts'
import { quote } from '../table/diagnosis.ts'
import type { WindowSet } from './windows.ts'
import { toArrayNames } from '../table/arrays.ts'

const REMEDY =
  "let the EdgeModel's inputs fill in missing values, give the sensor's properties a default, set carryForwardSeconds, or name fewer columns in inputs"

interface Columns {
  /** Absent if the names come from the file, so that no message may quote them. */
  readonly featureColumns?: readonly string[] | undefined
  readonly optionalColumns?: readonly string[] | undefined
  readonly protectedUnit?: object | undefined
}

export function dropIncomplete(
  cut: WindowSet,
  table: Rows,
  { featureColumns: named, optionalColumns: optional = [], protectedUnit }: Columns,
): WindowSet {
  const { features, featureColumns } = table
  if (!features.includes(NaN)) return cut
  const { order, begins, form } = cut
  const width = featureColumns.length
  const names = toArrayNames(featureColumns, table.arrays)
  const needed = [...featureColumns.keys()].filter((column) => !optional.includes(names[column] ?? ''))
  const lacks = (row: number, column: number): boolean => Number.isNaN(features[row * width + column])
  /** Prefix sums of the number of incomplete rows. */
  const before = new Uint32Array(order.rows.length + 1)
  for (const [index, row] of order.rows.entries())
    before[index + 1] = (before[index] as number) + (needed.some((column) => lacks(row, column)) ? 1 : 0)
  const whole = begins.filter((begin) => before[begin] === before[begin + form.rows])
  if (whole.length > 0 || protectedUnit) return { ...cut, begins: whole }
  const counts = needed.flatMap((column) => {
    const rows = order.rows.filter((row) => lacks(row, column)).length
    const title = named ? `column ${quote(featureColumns[column] ?? '')}` : `input ${column + 1}`
    return rows > 0 ? [`${rows} rows lack ${title}`] : []
  })
  throw new MismatchError(
    `none of its ${begins.length} samples has all values: ${counts.join(', ')}; ${REMEDY}`,
  )
}

/** @param labels one label per sample, or NaN if the sample has none */
export function dropUnlabeled(
  cut: WindowSet,
  labels: Float32Array,
  { protectedUnit }: Columns,
): { cut: WindowSet; labels: Float32Array } {
  if (!labels.includes(NaN)) return { cut, labels }
  const count = cut.begins.length
  const width = labels.length / count
  const getLabels = (sample: number): Float32Array => labels.subarray(sample * width, (sample + 1) * width)
  const kept = cut.begins.map((_, sample) => sample).filter((sample) => !getLabels(sample).includes(NaN))
  if (kept.length === 0 && !protectedUnit)
    throw new MismatchError(`none of its ${count} samples has a label yet`)
  const found = new Float32Array(kept.length * width)
  for (const [index, sample] of kept.entries()) found.set(getLabels(sample), index * width)
  return { cut: { ...cut, begins: kept.map((sample) => cut.begins[sample] as number) }, labels: found }
}
