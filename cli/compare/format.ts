// Formats a comparison as tables with one column per campaign.
import { type ComparisonTable, createComparisonTables } from '#dashboard/display/comparison.ts'
import { type AxisName, listMetricPoints } from '#dashboard/display/curves.ts'
import { formatBytes, formatDuration, formatNumber, NONE } from '#dashboard/display/format.ts'
import type { Comparison } from '#insights/comparison/comparison.ts'
import { sanitize } from '#insights/sanitize.ts'
import { truncateMiddle } from '#util/text/shorten.ts'
import { alignColumns } from '../output/table.ts'

export interface CurveChoice {
  metric?: string | undefined
  by?: AxisName | undefined
}

const FORMATS: Record<AxisName, (value: number) => string> = {
  round: String,
  time: (seconds) => formatDuration(seconds),
  bytes: formatBytes,
}

const MAX_CURVE_ROWS = 10
const MAX_CELL_LENGTH = 48
/** If the labels are longer than this together, columns are numbered. */
const MAX_LABELS_LENGTH = 72

export function formatComparison(comparison: Comparison, choice: CurveChoice): string {
  const labels = comparison.campaigns.map(({ label }) => label)
  const isNumbered = labels.join('').length > MAX_LABELS_LENGTH
  const columns = isNumbered ? labels.map((_, index) => `#${index + 1}`) : labels
  const [results, ...others] = createComparisonTables(comparison).map((table) => formatTable(table, columns))
  const sections = [
    isNumbered ? alignColumns(labels.map((label, index) => [columns[index] ?? '', label])) : '',
    results,
    formatCurves(comparison, columns, choice),
    ...others,
    comparison.notes.map((note) => `Note: ${sanitize(note)}`).join('\n'),
  ]
  return `${sections.filter(Boolean).join('\n\n')}\n`
}

function formatTable({ subject, rows, empty }: ComparisonTable, columns: readonly string[]): string {
  if (rows.length === 0) return empty
  const lines = rows.map(({ title, cells }) => [
    title,
    ...cells.map(({ text, note }) =>
      truncateMiddle(note ? `${text} (best: ${note})` : text, MAX_CELL_LENGTH),
    ),
  ])
  return alignColumns([[subject.toUpperCase(), ...columns], ...lines])
}

/** Each cell is the value that the campaign had reached by then. */
function formatCurves(
  { campaigns, metrics }: Comparison,
  columns: readonly string[],
  choice: CurveChoice,
): string {
  const names = metrics.map(({ name }) => name)
  const { metric = names[0], by = 'round' } = choice
  if (metric === undefined) return ''
  if (!names.includes(metric))
    throw new Error(
      `--metric ${metric}: no campaign has this metric; they have ${names.join(', ') || 'none'}`,
    )
  const format = FORMATS[by]
  const series = campaigns.map(({ curve }) => listMetricPoints(curve, metric, by))
  const all = [...new Set(series.flat().map(({ x }) => x))].sort((a, b) => a - b)
  if (all.length === 0) return `No campaign has a curve by ${by}.`
  const steps = selectEvenly(all)
  const rows = steps.map((step, row) => [
    format(step),
    ...series.map((points) => {
      const reached = points.findLast(({ x }) => x <= step)
      const end = points.at(-1)?.x ?? 0
      if (!reached || end <= (steps[row - 1] ?? -1)) return NONE
      return `${formatNumber(reached.y)}${end < step ? ` (ended at ${format(end)})` : ''}`
    }),
  ])
  const sampled =
    steps.length < all.length ? ` (${steps.length} of ${all.length} points; -o csv has all)` : ''
  return `${sanitize(metric)} by ${by}${sampled}:\n${alignColumns([[by.toUpperCase(), ...columns], ...rows])}`
}

/** Includes the first and the last. */
function selectEvenly(values: readonly number[]): readonly number[] {
  if (values.length <= MAX_CURVE_ROWS) return values
  const stride = (values.length - 1) / (MAX_CURVE_ROWS - 1)
  return Array.from({ length: MAX_CURVE_ROWS }, (_, index) => values[Math.round(index * stride)] ?? 0)
}
