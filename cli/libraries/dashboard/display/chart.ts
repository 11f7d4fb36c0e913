// Describes a chart as plain data, from which its drawing, its legend and its text alternative are made.
import { formatWithError } from '#crds/common/with-error.ts'
import type { Point } from '#insights/cut-off.ts'
import { formatBytes, formatCount, formatDuration, formatNumber, pluralize } from './format.ts'

const FORMATS = { count: formatCount, number: formatNumber, seconds: formatDuration, bytes: formatBytes }

export interface Axis {
  title: string
  unit: keyof typeof FORMATS
}

export interface Series {
  label: string
  /** An index into MARKERS, which also selects the color; or a gray, dashed reference. */
  style: number | 'reference'
  /** `error` is the standard deviation of a guarantee's noise, drawn as a bar. */
  points: (Point & { error?: number })[]
}

export interface ChartSpec {
  /** Bars are stacked. A sparkline has no axes. */
  type: 'line' | 'bar' | 'sparkline'
  x: Axis
  y: Axis
  /** If set, x is an index into this list. */
  categories?: string[]
  series: Series[]
  /** If set, lines that diverge in the other direction can be cut off. */
  better?: 'Higher' | 'Lower' | undefined
  isLogarithmic?: boolean
}

/** Each series has its own marker, so that lines can be told apart without color. */
export const MARKERS = ['●', '▲', '■', '◆', '×', '○', '△', '□', '◇', '+']

export function getMarker(style: Series['style']): string {
  return style === 'reference' ? '╌' : (MARKERS[style] ?? '')
}

export function formatValue({ unit }: Axis, value: number | undefined): string {
  return FORMATS[unit](value)
}

export function formatY({ y: axis }: ChartSpec, point: Series['points'][number] | undefined): string {
  if (point?.error !== undefined) return formatWithError(point.y, point.error)
  return formatValue(axis, point?.cutFrom ?? point?.y)
}

export function formatX({ x, categories }: ChartSpec, value: number): string {
  return categories?.[value] ?? formatValue(x, value)
}

/** The accessible name of a chart. */
export function describeChart(spec: ChartSpec): string {
  const parts = spec.series.map((series) => `${series.label}: ${describeSeries(spec, series)}.`)
  const scale = spec.isLogarithmic ? ', on a logarithmic scale' : ''
  return [`${spec.y.title} by ${spec.x.title.toLowerCase()}${scale}.`, ...parts].join(' ')
}

function describeSeries(spec: ChartSpec, { points }: Series): string {
  const first = points[0]
  const last = points.at(-1)
  if (!first || !last) return 'no values'
  const count = pluralize(points.length, 'value')
  if (spec.categories) {
    const highest = points.reduce((best, point) => (point.y > best.y ? point : best))
    return `${count}, the highest is ${formatValue(spec.y, highest.y)} at ${formatX(spec, highest.x)}`
  }
  if (points.length === 1) return `${count}, ${formatY(spec, first)}`
  return `${count}, from ${formatY(spec, first)} to ${formatY(spec, last)}`
}

/** A horizontal line across `series`. Empty if there is no value, or nothing to compare it with. */
export function createReference(label: string, y: number | undefined, series: readonly Series[]): Series[] {
  const xs = series.flatMap(({ points }) => points.map(({ x }) => x))
  if (y === undefined || xs.length === 0) return []
  const ends = new Set([Math.min(...xs), Math.max(...xs)])
  return [{ label, style: 'reference', points: [...ends].map((x) => ({ x, y })) }]
}
