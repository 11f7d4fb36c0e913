// Adds the chart to the HTML file of a comparison. The file's tables do not need this script.
import { describeChart } from '#dashboard/display/chart.ts'
import { createComparisonChart } from '#dashboard/display/comparison.ts'
import { parseAxis } from '#dashboard/display/curves.ts'
import { applyScale } from '#dashboard/display/scale.ts'
import type { Comparison } from '#insights/comparison/comparison.ts'

function find<T extends HTMLElement>(id: string, type: new () => T): T {
  const element = document.getElementById(id)
  if (!(element instanceof type)) throw new Error(`the report has no element with the ID ${id}`)
  return element
}

const comparison = JSON.parse(find('data', HTMLScriptElement).text) as Comparison
const metric = find('metric', HTMLSelectElement)
const axis = find('axis', HTMLSelectElement)
const logarithmic = find('logarithmic', HTMLInputElement)
const canvas = find('chart', HTMLCanvasElement)
const dark = matchMedia('screen and (prefers-color-scheme: dark)')

find('curves', HTMLElement).hidden = false
const drawing = tributaryCharts.createDrawing(canvas, 'line')

function draw(): void {
  const whole = createComparisonChart(
    comparison,
    comparison.metrics[metric.selectedIndex]?.name ?? '',
    parseAxis(axis.value),
  )
  const { spec, notes } = applyScale(whole, logarithmic.checked)
  find('hidden-values', HTMLElement).textContent = notes.join(' ')
  drawing.update(spec, dark.matches ? 'dark' : 'light')
  canvas.setAttribute('aria-label', describeChart(spec))
  for (const [index, item] of [...find('legend', HTMLElement).querySelectorAll('li')].entries()) {
    const series = spec.series[index]
    item.hidden = !series
    item.lastElementChild?.replaceChildren(series?.label ?? '')
  }
}

for (const source of [metric, axis, logarithmic, dark]) source.addEventListener('change', draw)
draw()
