// Plots each campaign's metric as SVG.
import { type Coverage, formatCoverage } from '#crds/common/coverage.ts'
import { getMetricDirection } from '#crds/federated-round/metric-direction.ts'
import { cutOffDiverged, findExtreme, type Point } from '#insights/cut-off.ts'
import { truncate } from '#util/text/shorten.ts'
import { chooseCurves } from './curves.ts'
import { getNotice } from './notice.ts'
import type { RunResult } from '../engine/engine.ts'
import { chooseTimeUnit } from './units.ts'

export interface Line {
  /** That of the last point. */
  readonly coverage?: Coverage
  readonly name: string
  readonly points: readonly Point[]
  readonly better: 'Higher' | 'Lower' | undefined
}

/** Maps values to SVG coordinates. */
interface Axis {
  readonly ticks: readonly number[]
  readonly place: (value: number) => number
}

const WIDTH = 800
const AREA = { left: 70, right: 780, top: 36, bottom: 400 }
/** Colorblind-safe palette (Okabe and Ito, 2008). */
const COLORS = ['#0072b2', '#d55e00', '#009e73', '#cc79a7', '#e69f00', '#56b4e9', '#000000'] as const
const TICKS = 6
const ARROW_UP = 'v-12m-4,6l4,-6l4,6'
const ARROW_DOWN = 'v12m-4,-6l4,6l4,-6'
const LEGEND = { top: 458, columns: 4, width: 175, height: 18 } as const

/** The x axis is virtual time, because round durations differ between campaigns. */
export function renderPlot(runs: readonly RunResult[]): string {
  const unit = chooseTimeUnit(Math.max(0, ...runs.map(({ rounds }) => rounds.at(-1)?.seconds ?? 0)))
  const curves = chooseCurves(runs)
  const lines = curves.map(({ run, metric, values, coverage }): Line => {
    const points = run.rounds.flatMap(({ seconds }, index) => {
      const y = values[index]
      return y === undefined ? [] : [{ x: seconds / unit.size, y }]
    })
    return { name: run.name, points, coverage, better: getMetricDirection(run.round.spec, metric) }
  })
  const metrics = curves
    .filter(({ values }) => values.length > 0)
    .map(({ run, metric, label }) => (run.hasTestDraw && label !== metric ? `${label} (even draw)` : label))
  return renderLines(lines, `virtual time, ${unit.name}`, metrics, runs.map(getNotice).find(Boolean))
}

/** `metrics` names the y axis; duplicates are dropped. */
export function renderLines(
  whole: readonly Line[],
  xTitle: string,
  metrics: readonly string[],
  notice?: string,
): string {
  const lines = cutOffDiverged(whole, new Set(metrics).size === 1 ? whole[0]?.better : undefined)
  const notes = lines.flatMap(({ name, points, coverage }) => {
    const extreme = findExtreme(points)
    return [
      extreme === undefined ? [] : `${name} is cut off at the arrows. It reaches ${extreme.toPrecision(3)}.`,
      coverage ? `The last value of ${name} covers ${formatCoverage(coverage)}.` : [],
    ].flat()
  })
  const points = lines.flatMap((line) => line.points)
  const x = createAxis([0, ...points.map((point) => point.x)], AREA.left, AREA.right)
  const y = createAxis(
    points.map((point) => point.y),
    AREA.bottom,
    AREA.top,
  )
  const notesTop = LEGEND.top + LEGEND.height * Math.ceil(lines.length / LEGEND.columns)
  const height = notesTop + LEGEND.height * notes.length
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" font-family="sans-serif" font-size="13">`,
    `<rect width="${WIDTH}" height="${height}" fill="white"/>`,
    ...x.ticks.map((tick) => renderXTick(x.place(tick), formatTick(tick))),
    ...y.ticks.map((tick) => renderYTick(y.place(tick), formatTick(tick))),
    renderText((AREA.left + AREA.right) / 2, AREA.bottom + 38, xTitle, 'middle'),
    renderText(AREA.left, AREA.top - 16, [...new Set(metrics)].join(', '), 'start'),
    ...(notice ? [renderText(AREA.right, AREA.top - 16, notice, 'end')] : []),
    ...lines.flatMap((line, index) => renderLine(line, index, { x, y })),
    ...notes.map((note, index) => renderText(AREA.left, notesTop + LEGEND.height * index, note, 'start')),
    '</svg>\n',
  ].join('\n')
}

/** Creates an axis whose ticks are round numbers and enclose all values. */
function createAxis(values: readonly number[], from: number, to: number): Axis {
  const [low, high] = values.length === 0 ? [0, 1] : [Math.min(...values), Math.max(...values)]
  const rough = (high - low || Math.abs(high) || 1) / TICKS
  const power = 10 ** Math.floor(Math.log10(rough))
  const step = power * ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10)
  const first = Math.floor(low / step)
  const count = Math.max(1, Math.ceil(high / step) - first)
  const ticks = Array.from({ length: count + 1 }, (_, index) => (first + index) * step)
  const place = (value: number): number => from + ((value / step - first) / count) * (to - from)
  return { ticks, place }
}

function renderLine({ name, points }: Line, index: number, { x, y }: { x: Axis; y: Axis }): string[] {
  const color = COLORS[index % COLORS.length] ?? 'black'
  const places = points.map((point) => `${x.place(point.x).toFixed(1)},${y.place(point.y).toFixed(1)}`)
  const arrows = points.flatMap(({ cutFrom }, at) =>
    cutFrom === undefined ? [] : `M${places[at] ?? ''}${cutFrom > 0 ? ARROW_UP : ARROW_DOWN}`,
  )
  const column = AREA.left + LEGEND.width * (index % LEGEND.columns)
  const row = LEGEND.top + LEGEND.height * Math.floor(index / LEGEND.columns)
  return [
    `<polyline points="${places.join(' ')}" fill="none" stroke="${color}" stroke-width="2"/>`,
    ...(arrows.length > 0 ? [`<path d="${arrows.join('')}" fill="none" stroke="${color}"/>`] : []),
    `<rect x="${column}" y="${row - 9}" width="14" height="4" fill="${color}"/>`,
    renderText(column + 20, row - 2, truncate(name, 22), 'start'),
  ]
}

const GRID = 'stroke="#dddddd"'

function renderXTick(x: number, label: string): string {
  const line = `<line x1="${x}" x2="${x}" y1="${AREA.top}" y2="${AREA.bottom}" ${GRID}/>`
  return line + renderText(x, AREA.bottom + 18, label, 'middle')
}

function renderYTick(y: number, label: string): string {
  const line = `<line x1="${AREA.left}" x2="${AREA.right}" y1="${y}" y2="${y}" ${GRID}/>`
  return line + renderText(AREA.left - 8, y + 4, label, 'end')
}

/** No XML escaping is needed: the content is numbers and the names of Kubernetes objects and metrics. */
function renderText(x: number, y: number, content: string, anchor: 'start' | 'middle' | 'end'): string {
  return `<text x="${x}" y="${y}" text-anchor="${anchor}">${content}</text>`
}

function formatTick(value: number): string {
  return String(Number(value.toPrecision(6)))
}
