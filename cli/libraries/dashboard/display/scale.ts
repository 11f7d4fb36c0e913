// Fits a chart to its vertical scale, and says what that hides.
import { cutOffDiverged, findExtreme } from '#insights/cut-off.ts'
import type { ChartSpec } from './chart.ts'
import { formatNumber, pluralize } from './format.ts'

export interface ScaledChart {
  spec: ChartSpec
  notes: string[]
}

export function applyScale(spec: ChartSpec, isLogarithmic: boolean): ScaledChart {
  return isLogarithmic ? toLogarithmic(spec) : toLinear(spec)
}

function toLinear(spec: ChartSpec): ScaledChart {
  const lines = spec.series.filter(({ style }) => style !== 'reference')
  const references = spec.series.filter(({ style }) => style === 'reference')
  const series = [...cutOffDiverged(lines, spec.better), ...references]
  const notes = series.flatMap(({ label, points }) => {
    const extreme = findExtreme(points)
    return extreme === undefined
      ? []
      : `${label} is cut off at the arrows. It reaches ${formatNumber(extreme)}.`
  })
  return { spec: { ...spec, series }, notes }
}

function toLogarithmic(spec: ChartSpec): ScaledChart {
  const series = spec.series.map((each) => ({ ...each, points: each.points.filter(({ y }) => y > 0) }))
  const hidden = spec.series.flatMap(({ points }) => points.filter(({ y }) => y <= 0)).length
  const notes =
    hidden > 0 ? [`A logarithmic scale cannot show ${pluralize(hidden, 'value')} of 0 or less.`] : []
  return { spec: { ...spec, series, isLogarithmic: true }, notes }
}
