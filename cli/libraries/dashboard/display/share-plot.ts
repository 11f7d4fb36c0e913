// Plots one share against another as plain SVG, so that the report needs no script for it.
import { formatShare } from './format.ts'
import { element, type Markup } from './markup.ts'

type Point = Record<'x' | 'y', number>

interface SharePlot {
  /** The titles of the axes. */
  x: string
  y: string
  line: Point[]
  dots: Point[]
  /** The heights of a dashed line at the left and at the right edge. */
  reference: [number, number]
}

const TICKS = [0, 0.25, 0.5, 0.75, 1]
const toX = (share: number): string => (60 + 280 * share).toFixed(1)
const toY = (share: number): string => (220 - 210 * share).toFixed(1)

export function createSharePlot({ x, y, line, dots, reference: [left, right] }: SharePlot): Markup {
  const grid = TICKS.flatMap((tick) => [
    element('path', {
      className: 'grid',
      d: `M${toX(tick)} ${toY(0)}V${toY(1)}M${toX(0)} ${toY(tick)}H${toX(1)}`,
    }),
    element('text', { x: toX(tick), y: 238 }, formatShare(tick)),
    element('text', { className: 'end', x: 53, y: toY(tick), dy: 4 }, formatShare(tick)),
  ])
  const ends = [line[0], line.at(-1)].map((point) => `${formatShare(point?.y)} at ${formatShare(point?.x)}`)
  const label = `${y} by ${x.toLowerCase()}, from ${ends.join(' to ')}. A table of the values follows.`
  return element(
    'svg',
    { className: 'share-plot', viewBox: '0 0 360 264', role: 'img', 'aria-label': label },
    ...grid,
    element('text', { x: toX(0.5), y: 258 }, x),
    element('text', { transform: `translate(12 ${toY(0.5)}) rotate(-90)` }, y),
    element('path', { className: 'reference', d: `M${toX(0)} ${toY(left)}L${toX(1)} ${toY(right)}` }),
    element('polyline', { points: line.map((point) => `${toX(point.x)},${toY(point.y)}`).join(' ') }),
    ...dots.map((point) => element('circle', { cx: toX(point.x), cy: toY(point.y), r: 3 })),
  )
}
