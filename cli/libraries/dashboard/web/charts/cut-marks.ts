// Draws an arrow at each point that was moved to the edge of the chart.
import type { Plugin } from 'chart.js'
import type { ChartSpec, Series } from '#dashboard/display/chart.ts'

export const ARROW_PIXELS = 12
const HALF_WIDTH_PIXELS = 4

export const CUT_MARKS: Plugin<'line' | 'bar'> = {
  id: 'cutMarks',
  afterDatasetsDraw({ ctx: canvas, data, scales: { x: xScale, y: yScale } }) {
    if (!xScale || !yScale) return
    canvas.save()
    for (const { data: points, borderColor } of data.datasets) {
      canvas.beginPath()
      for (const { x, y, cutFrom } of points as Series['points']) {
        if (cutFrom === undefined) continue
        const at = xScale.getPixelForValue(x)
        const edge = yScale.getPixelForValue(y)
        const tip = edge + Math.sign(y - cutFrom) * ARROW_PIXELS
        const base = (tip + edge) / 2
        canvas.moveTo(at, edge)
        canvas.lineTo(at, tip)
        canvas.moveTo(at - HALF_WIDTH_PIXELS, base)
        canvas.lineTo(at, tip)
        canvas.lineTo(at + HALF_WIDTH_PIXELS, base)
      }
      canvas.strokeStyle = borderColor as string
      canvas.lineWidth = 1.5
      canvas.stroke()
    }
    canvas.restore()
  },
}

/** Ends the axis where points were cut off. */
export function findEdge({ series }: ChartSpec): { min?: number; max?: number } {
  const point = series.flatMap(({ points }) => points).find(({ cutFrom }) => cutFrom !== undefined)
  if (!point) return {}
  return point.y > 0 ? { max: point.y } : { min: point.y }
}
