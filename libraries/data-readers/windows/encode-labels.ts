// Turns the values of label columns into the model's labels: ignored values become NaN, and thresholds form classes.
import { type PerSample, listIndices, selectSamples } from './select.ts'
import { IGNORED_CLASS } from '../table/classes.ts'
import { MismatchError } from '../table/errors.ts'
import { type ReadReport, withReport } from '../table/report.ts'

export interface LabelEncoding {
  readonly labelClasses?: readonly string[] | undefined
  /** Thresholds for numeric labels. Labels at or above the first threshold get class 0, then class 1, and so on. */
  readonly labelLimits?: readonly number[] | undefined
  readonly ignoredLabels?: readonly number[] | undefined
}

export function encodeLabels(
  labels: Float32Array,
  { labelClasses, labelLimits, ignoredLabels }: LabelEncoding,
): Float32Array {
  if (!labelLimits && !ignoredLabels) return labels
  // With named classes, the reader has already replaced the ignored values.
  const ignored = new Set(labelClasses ? [IGNORED_CLASS] : ignoredLabels?.map(Math.fround))
  const limits = labelLimits?.map(Math.fround)
  return labels.map((label) => {
    if (Number.isNaN(label) || ignored.has(label)) return NaN
    return limits ? limits.filter((limit) => label < limit).length : label
  })
}

/** Drops samples whose labels are all ignored. They teach nothing, but would add to the node's weight. */
export function dropIgnored<Table extends PerSample & ReadReport>(
  table: Table,
  { protectedUnit }: { readonly protectedUnit?: object | undefined },
): Table {
  const { labels, rows } = table
  if (labels.length === 0) return table
  const width = labels.length / rows
  const kept = listIndices(
    rows,
    (sample) => !labels.subarray(sample * width, (sample + 1) * width).every(Number.isNaN),
  )
  if (kept.length === rows) return table
  if (kept.length === 0 && !protectedUnit)
    throw new MismatchError(
      `all labels of its ${rows} samples are listed in ignore of the EdgeModel's outputs`,
    )
  return withReport(selectSamples(table, kept), { skipped: { ignoredLabel: rows - kept.length } })
}
