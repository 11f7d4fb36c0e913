// Writes the curves of a comparison as CSV (RFC 4180), one row per campaign and round. No cell can become a formula.
import { toCoverageCells } from '#crds/common/coverage.ts'
import { keep, omit, toColumns } from '#crds/round-summary/rules.ts'
import { formatText } from '../csv-text.ts'
import type { CurvePoint } from '../curve.ts'
import { getRoundMetric, isEvaluatorMetric, toPlainMetric } from '../evaluators.ts'
import { sanitize } from '../sanitize.ts'
import type { ComparedCampaign, Comparison } from './comparison.ts'

type Cell = string | number | undefined
/** `index` is the campaign's position in the comparison, and selects its settings. */
type Row = CurvePoint &
  Pick<ComparedCampaign, 'namespace' | 'name' | 'uid' | 'baseVersion'> & { index: number }

export function comparisonToCsv({ campaigns, metrics, settings }: Comparison): string {
  const isNoised = campaigns.some(({ curve }) =>
    curve.points.some((point) => point.metricError !== undefined),
  )
  const isPartial = campaigns.some(({ curve }) => curve.points.some(({ coverage }) => coverage))
  const isScored = campaigns.some(({ curve }) => curve.points.some(({ evaluators }) => evaluators))
  const toCells = ({ index = 0, metrics: measured = {}, ...row }: Partial<Row>) =>
    toColumns<Row, Cell>(row, {
      namespace: true,
      name: 'campaign',
      ...keep('uid', 'round', 'completedAt', 'seconds', 'bytes', 'totalBytes'),
      ...keep('updates', 'wanted', 'samples', 'evaluations', 'trainingLoss', 'baseVersion'),
      metrics: Object.fromEntries(
        metrics.map(({ name }) => [
          isEvaluatorMetric(name) ? `evaluators.${toPlainMetric(name)}` : `metrics.${name}`,
          getRoundMetric({ ...row, metrics: measured }, name),
        ]),
      ),
      index: Object.fromEntries(
        settings.map(({ path, values }) => [`spec.${path}`, values[index] ?? undefined]),
      ),
      metricError: isNoised ? true : {},
      coverage: isPartial ? toCoverageCells(row.coverage) : {},
      evaluators: isScored ? toEvaluatorCells(row.evaluators) : {},
      ...omit('Only the JSON output has these so far.', 'clipping', 'partialTotals'),
    })
  const header = Object.keys(toCells({}))
  const rows = campaigns.flatMap(({ namespace, name, uid, curve, baseVersion }, index) =>
    curve.points.map((point) =>
      Object.values(toCells({ ...point, namespace, name, uid, baseVersion, index })),
    ),
  )
  return [header, ...rows].map((cells) => `${cells.map(formatCell).join(',')}\r\n`).join('')
}

function toEvaluatorCells(scores: CurvePoint['evaluators']): Record<string, Cell> {
  const { nodes, expected, samples, partial = false } = { ...scores }
  const evaluatorsPartial = scores && String(partial)
  return { evaluators: nodes, evaluatorsExpected: expected, evaluatorSamples: samples, evaluatorsPartial }
}

function formatCell(cell: Cell = ''): string {
  return formatText(sanitize(String(cell)))
}
