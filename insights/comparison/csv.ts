// Writes the curves of a comparison as CSV (RFC 4180), one row per campaign and round. No cell can become a formula.
import { getMetric } from '../curve.ts'
import { sanitize } from '../sanitize.ts'
import type { Comparison } from './comparison.ts'

type Cell = string | number | undefined

const COLUMNS = [
  'namespace',
  'campaign',
  'uid',
  'round',
  'completedAt',
  'seconds',
  'bytes',
  'totalBytes',
  'updates',
  'wanted',
  'samples',
  'evaluations',
  'trainingLoss',
  'baseVersion',
]
const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?$/

export function comparisonToCsv({ campaigns, metrics, settings }: Comparison): string {
  const isNoised = campaigns.some(({ curve }) =>
    curve.points.some((point) => point.metricError !== undefined),
  )
  const header = [
    ...COLUMNS,
    ...metrics.map(({ name }) => `metrics.${name}`),
    ...settings.map(({ path }) => `spec.${path}`),
    ...(isNoised ? ['metricError'] : []),
  ]
  const rows = campaigns.flatMap(({ namespace, name, uid, curve, baseVersion }, index) =>
    curve.points.map((point): Cell[] => [
      namespace,
      name,
      uid,
      point.round,
      point.completedAt,
      point.seconds,
      point.bytes,
      point.totalBytes,
      point.updates,
      point.wanted,
      point.samples,
      point.evaluations,
      point.trainingLoss,
      baseVersion,
      ...metrics.map((metric) => getMetric(point, metric.name)),
      ...settings.map(({ values }) => values[index] ?? undefined),
      ...(isNoised ? [point.metricError] : []),
    ]),
  )
  return [header, ...rows].map((cells) => `${cells.map(formatCell).join(',')}\r\n`).join('')
}

/**
 * A leading apostrophe makes a spreadsheet read a cell as text. Where the list separator is a semicolon, a spreadsheet
 * splits there even inside these quotes, so what follows a semicolon gets one too.
 */
function formatCell(cell: Cell = ''): string {
  if (typeof cell === 'number' || NUMBER.test(cell)) return String(cell)
  const text = sanitize(cell).replaceAll(/(^|;)(?=[\s"]*[-=+@－＝＋＠])/g, "$1'")
  return /[",;]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
