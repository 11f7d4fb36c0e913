// Draws a ChartSpec with Chart.js. Only the parts registered here are bundled.
import {
  BarController,
  BarElement,
  CategoryScale,
  Chart,
  type ChartDataset,
  type ChartOptions,
  LinearScale,
  LineController,
  LineElement,
  LogarithmicScale,
  PointElement,
  type PointStyle,
  Tooltip,
} from 'chart.js'
import {
  type Axis,
  type ChartSpec,
  formatValue,
  formatX,
  formatY,
  type Series,
} from '#dashboard/display/chart.ts'
import { getSeriesColor, PALETTES, type Scheme } from '#dashboard/display/palette.ts'
import { truncateMiddle } from '#util/text/shorten.ts'
import { ARROW_PIXELS, CUT_MARKS, findEdge } from './cut-marks.ts'
import { ERROR_BARS, fitErrorBars } from './error-bars.ts'

Chart.register(
  BarController,
  BarElement,
  CategoryScale,
  LinearScale,
  LineController,
  LineElement,
  LogarithmicScale,
  PointElement,
  Tooltip,
)

/** The shapes of MARKERS. The second half is hollow, on a dashed line. */
const SHAPES: PointStyle[] = ['circle', 'triangle', 'rect', 'rectRot', 'crossRot']
const MARKERS_PER_LINE = 16
const MAX_LABEL_LENGTH = 24

type Type = 'line' | 'bar'
type Dataset = ChartDataset<Type, Series['points']>

export interface Drawing {
  /** The spec's type must not change. */
  update(spec: ChartSpec, scheme: Scheme): void
  destroy(): void
}

export function createDrawing(canvas: HTMLCanvasElement, type: ChartSpec['type']): Drawing {
  const chart = new Chart<Type, Series['points']>(canvas, {
    type: type === 'bar' ? 'bar' : 'line',
    data: { datasets: [] },
    plugins: type === 'line' ? [ERROR_BARS, CUT_MARKS] : [],
    options: { animation: false, maintainAspectRatio: false, ...(type === 'sparkline' && { events: [] }) },
  })
  Chart.defaults.font.family = getComputedStyle(canvas).fontFamily
  return {
    update(spec, scheme) {
      const create = type === 'bar' ? createBars : createLine
      chart.data.labels = spec.categories ?? []
      // Reusing the dataset objects keeps an open tooltip in place.
      chart.data.datasets = spec.series.map((series, index) =>
        Object.assign(chart.data.datasets[index] ?? {}, create(series, scheme, spec)),
      )
      chart.options = createOptions(spec, scheme)
      chart.update()
    },
    destroy: () => chart.destroy(),
  }
}

function createLine({ label, style, points }: Series, scheme: Scheme, { type }: ChartSpec): Dataset {
  const color = getSeriesColor(scheme, style)
  const line = { label, data: points, borderColor: color, backgroundColor: color, clip: 8 }
  if (type === 'sparkline') return { ...line, borderWidth: 1.5, pointRadius: 0 }
  if (style === 'reference') {
    const pointRadius = points.length === 1 ? 12 : 0
    return { ...line, borderWidth: 1.5, borderDash: [5, 4], pointStyle: 'line', pointRadius }
  }
  const isHollow = style >= SHAPES.length
  const stride = Math.ceil(points.length / MARKERS_PER_LINE)
  return {
    ...line,
    borderWidth: 2,
    borderJoinStyle: 'round',
    borderDash: isHollow ? [7, 3] : [],
    backgroundColor: isHollow ? PALETTES[scheme].surface : color,
    pointStyle: style === 2 * SHAPES.length - 1 ? 'cross' : (SHAPES[style % SHAPES.length] ?? 'circle'),
    pointRadius: points.map((_, index) => ((points.length - 1 - index) % stride === 0 ? 3.5 : 0)),
    // The true line runs outside the chart.
    segment: {
      borderDash: ({ p0DataIndex, p1DataIndex }) =>
        points[p0DataIndex]?.cutFrom && points[p1DataIndex]?.cutFrom ? [1, 5] : undefined,
    },
    pointBorderWidth: 1.5,
    pointHoverRadius: 6,
  }
}

/** Only the first series is filled, so that two can be told apart without color. */
function createBars({ label, style, points }: Series, scheme: Scheme): Dataset {
  const color = getSeriesColor(scheme, style)
  return {
    label,
    data: points,
    borderColor: color,
    backgroundColor: style === 0 ? color : `${color}22`,
    borderWidth: style === 0 ? 0 : 1,
    borderRadius: 2,
    maxBarThickness: 56,
    categoryPercentage: 0.88,
  }
}

function createOptions(spec: ChartSpec, scheme: Scheme): ChartOptions<Type> {
  const common = { animation: false, maintainAspectRatio: false } as const
  if (spec.type === 'sparkline') {
    const hidden = { type: 'linear', display: false, bounds: 'data' } as const
    return { ...common, events: [], layout: { padding: 2 }, scales: { x: hidden, y: hidden } }
  }
  const isBar = spec.type === 'bar'
  const edge = findEdge(spec)
  return {
    ...common,
    layout: { padding: { top: edge.max === undefined ? 0 : ARROW_PIXELS + 2 } },
    interaction: { mode: isBar ? 'index' : 'nearest', intersect: false },
    scales: {
      x: createXScale(spec, scheme),
      y: {
        ...createScale(spec.y, scheme),
        ...fitErrorBars(spec),
        stacked: isBar,
        beginAtZero: isBar || spec.y.unit !== 'number',
        ...edge,
        ...(spec.isLogarithmic && { type: 'logarithmic' }),
      },
    },
    plugins: {
      tooltip: {
        usePointStyle: !isBar,
        boxPadding: 4,
        callbacks: {
          title: ([item]) => `${spec.x.title}: ${formatX(spec, item?.parsed.x ?? 0)}`,
          label: ({ dataset, raw }) =>
            `${shorten(dataset.label ?? '')}: ${formatY(spec, raw as Series['points'][number])}`,
        },
      },
    },
  }
}

function createScale(axis: Axis, scheme: Scheme) {
  const { text, grid } = PALETTES[scheme]
  return {
    type: 'linear',
    border: { display: false },
    grid: { color: grid, drawTicks: false },
    ticks: {
      color: text,
      padding: 8,
      maxRotation: 0,
      maxTicksLimit: 7,
      autoSkipPadding: 12,
      includeBounds: false,
      ...(axis.unit !== 'number' && { precision: 0 }),
      callback: (value: string | number) => formatValue(axis, Number(value)),
    },
  } as const
}

function createXScale(spec: ChartSpec, scheme: Scheme) {
  const { ticks, ...scale } = createScale(spec.x, scheme)
  const common = {
    ...scale,
    grid: { display: false },
    stacked: spec.type === 'bar',
    title: { display: true, text: shorten(spec.x.title), color: ticks.color, padding: 0 },
  }
  if (spec.categories) {
    const callback = (index: string | number): string => shorten(formatX(spec, Number(index)))
    return {
      ...common,
      type: 'category',
      ticks: {
        color: ticks.color,
        ...(spec.x.unit === 'count' && { maxRotation: 0, autoSkipPadding: 8 }),
        callback,
      },
    } as const
  }
  const step = spec.x.unit === 'seconds' && { stepSize: chooseTimeStep(spec) }
  // Ticks count from the first value, and would be 1, 101, 201 after round 1.
  const beginAtZero = spec.series.some(({ points }) => points[0]?.x === 1)
  return {
    ...common,
    beginAtZero,
    bounds: 'data',
    ticks: { ...ticks, padding: 2, maxTicksLimit: 11, ...step },
  } as const
}

/** Chart.js would choose multiples of ten, which give ticks such as "16 min 40 s". */
function chooseTimeStep({ series }: ChartSpec): number {
  const least = Math.max(0, ...series.map(({ points }) => points.at(-1)?.x ?? 0)) / 8
  const steps = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600, 43_200]
  return steps.find((step) => step >= least) ?? Math.ceil(least / 86_400) * 86_400
}

/** A canvas does not wrap text. The legend and the table have the full name. */
const shorten = (label: string): string => truncateMiddle(label, MAX_LABEL_LENGTH)
