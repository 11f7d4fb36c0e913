/* Renders line charts as SVG without scripts, readable on light and dark backgrounds. */
import { truncate } from '#util/text/shorten.ts'
import type { Plot } from './rows.ts'

const INK = '#6b7280'
const COLORS = [
  '#2563eb',
  '#dc2626',
  '#059669',
  '#d97706',
  '#7c3aed',
  '#0891b2',
  '#be185d',
  '#4d7c0f',
] as const

const WIDTH = 860
const HEIGHT = 350
const LINE_HEIGHT = 22

export function renderLineChart({ title, x, y, lines: series }: Plot): string {
  const area = { left: 70, right: WIDTH - 230, top: 40, bottom: 300 }
  const points = series.flatMap(({ points: all }) => all)
  const xs = points.map(([value]) => value)
  const ys = points.map(([, value]) => value)
  const scaleX = scale([Math.min(...xs), Math.max(...xs)], [area.left, area.right])
  const scaleY = scale([Math.min(...ys), Math.max(...ys)], [area.bottom, area.top])
  const drawn = series.map(({ points: all }, index) => {
    const path = all.map(([a, b]) => `${round(scaleX(a))},${round(scaleY(b))}`).join(' ')
    return `<polyline points="${path}" fill="none" stroke="${getColor(index)}" stroke-width="2"/>`
  })
  const legend = series.map(({ name }, index) =>
    text(area.right + 14, area.top + 14 + index * LINE_HEIGHT, truncate(name, 30), {
      color: getColor(index),
    }),
  )
  const ticks = [Math.min(...ys), Math.max(...ys)].map((value) =>
    text(8, scaleY(value) + 4, String(Number(value.toPrecision(4)))),
  )
  const ends = [Math.min(...xs), Math.max(...xs)].map((value) =>
    text(scaleX(value) - 6, area.bottom + 18, String(Number(value.toPrecision(4)))),
  )
  const axes = [
    line([area.left, area.top], [area.left, area.bottom]),
    line([area.left, area.bottom], [area.right, area.bottom]),
    text((area.left + area.right) / 2, area.bottom + 34, x),
    text(8, area.top - 8, y),
  ]
  const open = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" width="${WIDTH}" height="${HEIGHT}" font-family="system-ui, sans-serif" font-size="12">`
  const heading = text(10, 20, title, { size: 15 })
  return [open, heading, ...axes, ...ticks, ...ends, ...drawn, ...legend, '</svg>\n'].join('\n')
}

function scale([from, to]: readonly [number, number], [start, end]: readonly [number, number]) {
  const span = to === from ? 1 : to - from
  return (value: number): number => start + ((value - from) / span) * (end - start)
}

function line(from: readonly [number, number], to: readonly [number, number]): string {
  const [x1, y1, x2, y2] = [...from, ...to].map(round)
  return `<line x1="${x1}" y1="${y1}" x2="${x2}" y2="${y2}" stroke="${INK}"/>`
}

function text(
  x: number,
  y: number,
  content: string,
  { size, color = INK }: { size?: number; color?: string } = {},
): string {
  const fontSize = size === undefined ? '' : ` font-size="${size}"`
  return `<text x="${round(x)}" y="${round(y)}" fill="${color}"${fontSize}>${escapeXml(content)}</text>`
}

function escapeXml(content: string): string {
  return content.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}

function getColor(index: number): string {
  return COLORS[index % COLORS.length] ?? INK
}

function round(value: number): number {
  return Math.round(value * 10) / 10
}
