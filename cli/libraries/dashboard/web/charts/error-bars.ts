// Draws the noise of a guarantee as a bar of one standard deviation on either side of a point.
import type { Plugin } from 'chart.js'
import type { ChartSpec, Series } from '#dashboard/display/chart.ts'

const CAP_PIXELS = 3
/** More bars than this would merge into a block. */
const MAX_BARS = 50

export const ERROR_BARS: Plugin<'line' | 'bar'> = {
  id: 'errorBars',
  beforeDatasetsDraw({ ctx: canvas, data, scales: { x: xScale, y: yScale } }) {
    if (!xScale || !yScale) return
    canvas.save()
    for (const { data: values, borderColor } of data.datasets) {
      const points = values as Series['points']
      const stride = Math.ceil(points.length / MAX_BARS)
      canvas.beginPath()
      for (const [index, { x, y, error }] of points.entries()) {
        if (error === undefined || (points.length - 1 - index) % stride !== 0) continue
        const at = xScale.getPixelForValue(x)
        const top = yScale.getPixelForValue(y + error)
        const bottom = yScale.getPixelForValue(y - error)
        canvas.rect(at - 0.5, top, 1, bottom - top)
        for (const end of [top, bottom]) canvas.rect(at - CAP_PIXELS, end - 0.5, 2 * CAP_PIXELS, 1)
      }
      canvas.fillStyle = borderColor as string
      canvas.fill()
    }
    canvas.restore()
  },
}

/** Extends the axis, which Chart.js fits to the points alone. */
export function fitErrorBars({ series }: ChartSpec): { suggestedMin?: number; suggestedMax?: number } {
  const ends = series.flatMap(({ points }) =>
    points.flatMap(({ y, error }) => (error ? [y - error, y + error] : [])),
  )
  return ends.length === 0 ? {} : { suggestedMin: Math.min(...ends), suggestedMax: Math.max(...ends) }
}
