// The entry of charts.js. The pages and the report both load it, so that the package contains Chart.js only once.
import { createDrawing } from './charts/draw.ts'

declare global {
  var tributaryCharts: { createDrawing: typeof createDrawing }
}

globalThis.tributaryCharts = { createDrawing }
