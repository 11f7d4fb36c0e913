// The charts of the campaign page.
import type { CampaignPage } from '#dashboard/api.ts'
import { type ChartSpec, createReference, type Series } from '#dashboard/display/chart.ts'
import { listMetricPoints, listPoints, readMetric, X_AXES } from '#dashboard/display/curves.ts'
import { formatCount, toWords } from '#dashboard/display/format.ts'
import type { Curve } from '#insights/curve.ts'
import { toEvaluatorMetric } from '#insights/evaluators.ts'
import { findEvaluation } from './results.ts'

/** More bars than this would be too thin to see. */
const MAX_BARS = 60

const withPoints = (series: Series[]): Series[] => series.filter(({ points }) => points.length > 0)

function createLineChart(y: ChartSpec['y'], series: Series[]): ChartSpec {
  return { type: 'line', x: X_AXES.round, y, series }
}

export function createLearningCurve(page: CampaignPage, metric: string): ChartSpec {
  const scored = listMetricPoints(page.curve, toEvaluatorMetric(metric))
  // If the chosen metric is the loss, the separate loss chart is hidden, so show the training loss here.
  const training = metric === 'loss' ? listPoints(page.curve, (point) => point.trainingLoss) : []
  const model: Series = {
    label: scored.length + training.length > 0 ? 'Held-out samples' : 'Model',
    style: 0,
    points: listMetricPoints(page.curve, metric),
  }
  const nodes = (side: 'worst' | 'best'): Series['points'] =>
    (page.record?.spec.rounds ?? []).flatMap(({ round, spread }) => {
      const found = spread?.find((each) => each.metric === metric)
      return found ? [{ x: round, y: found[side] }] : []
    })
  const baseline = findEvaluation(page)?.baseline
  const label = `Baseline (${toWords(baseline?.type ?? '').toLowerCase()})`
  return createLineChart(
    { title: metric, unit: 'number' },
    withPoints([
      model,
      { label: 'Evaluators', style: 2, points: scored },
      { label: 'Training loss', style: 1, points: training },
      { label: 'Best node', style: 7, points: nodes('best') },
      { label: 'Worst node', style: 6, points: nodes('worst') },
      ...createReference(label, readMetric(baseline?.metrics, metric), [model]),
    ]),
  )
}

export function createLossCurve(curve: Curve): ChartSpec {
  return createLineChart(
    { title: 'Loss', unit: 'number' },
    withPoints([
      { label: 'Held-out loss', style: 0, points: listMetricPoints(curve, 'loss') },
      { label: "Evaluators' loss", style: 2, points: listMetricPoints(curve, toEvaluatorMetric('loss')) },
      { label: 'Training loss', style: 1, points: listPoints(curve, (point) => point.trainingLoss) },
    ]),
  )
}

/** Bars stand side by side, so they are used only if no round is left out between them. */
function createRoundChart(y: ChartSpec['y'], series: Series[]): ChartSpec {
  const rounds = series[0]?.points.map(({ x }) => x) ?? []
  const first = rounds[0] ?? 0
  if (rounds.length > MAX_BARS || rounds.some((round, index) => round !== first + index))
    return createLineChart(y, series)
  return {
    type: 'bar',
    x: X_AXES.round,
    y,
    categories: rounds.map(formatCount),
    series: series.map((each) => ({
      ...each,
      points: each.points.map((point) => ({ ...point, x: point.x - first })),
    })),
  }
}

export function createUpdatesChart(curve: Curve): ChartSpec {
  return createRoundChart({ title: 'Updates', unit: 'count' }, [
    { label: 'Merged', style: 0, points: listPoints(curve, ({ updates }) => updates) },
    {
      label: 'Missing',
      style: 1,
      points: listPoints(curve, ({ updates, wanted }) => Math.max(0, wanted - updates)),
    },
  ])
}

export function createNormChart(curve: Curve): ChartSpec {
  return createLineChart({ title: 'Norm', unit: 'number' }, [
    { label: 'Clipping norm', style: 0, points: listPoints(curve, ({ clipping }) => clipping?.norm) },
  ])
}

/** An update can be both clipped and capped, so the counts are not stacked. */
export function createLimitedChart(curve: Curve): ChartSpec {
  return createLineChart(
    { title: 'Updates', unit: 'count' },
    withPoints([
      { label: 'Clipped', style: 0, points: listPoints(curve, ({ clipping }) => clipping?.clipped) },
      { label: 'Weight capped', style: 1, points: listPoints(curve, ({ clipping }) => clipping?.capped) },
    ]),
  )
}

export function createBytesChart({ record }: CampaignPage): ChartSpec {
  const rounds = (record?.spec.rounds ?? []).filter(
    ({ bytesUp, bytesDown }) => (bytesUp ?? bytesDown) !== undefined,
  )
  const read = (field: 'bytesUp' | 'bytesDown'): Series['points'] =>
    rounds.map((each) => ({ x: each.round, y: each[field] ?? 0 }))
  return createRoundChart({ title: 'Bytes', unit: 'bytes' }, [
    { label: 'To the hub', style: 0, points: read('bytesUp') },
    { label: 'From the hub', style: 2, points: read('bytesDown') },
  ])
}
