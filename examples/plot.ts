/* Renders per-round values as a table and a plot. Uses plain text only, so that logs and terminals look the same. */
export interface Series {
  readonly name: string
  /** One value per round, starting at round 1. */
  readonly values: readonly number[]
}

export interface PlotOptions {
  /** Plot height, in lines. */
  readonly height?: number
  /** Plot width, in characters. */
  readonly width?: number
  readonly format?: (value: number) => string
}

const MARKS = ['●', '○', '+', 'x', '*', '▲', '■', '◆'] as const
const COLUMN_GAP = 2

/** Formats a table with one column per series and one line per round. */
export function formatTable(series: readonly Series[], format: (value: number) => string = percent): string {
  const rounds = Math.max(0, ...series.map(({ values }) => values.length))
  const cells = [['round', ...series.map(({ name }) => name)]]
  for (let round = 0; round < rounds; round++) {
    cells.push([String(round + 1), ...series.map(({ values }) => formatOptional(values[round], format))])
  }
  return alignRight(cells)
}

export function alignRight(cells: readonly (readonly string[])[]): string {
  const widths = (cells[0] ?? []).map((_, column) =>
    Math.max(...cells.map((line) => line[column]?.length ?? 0)),
  )
  const gap = ' '.repeat(COLUMN_GAP)
  return cells
    .map((line) => line.map((cell, column) => cell.padStart(widths[column] ?? 0)).join(gap))
    .join('\n')
}

/** Where series overlap, the first is drawn on top. */
export function renderPlot(series: readonly Series[], options: PlotOptions = {}): string {
  const { height = 12, width = 60, format = percent } = options
  const values = series.flatMap((one) => one.values).filter((value) => Number.isFinite(value))
  if (values.length === 0) return '(nothing to plot yet)'
  const [low, high] = [Math.min(...values), Math.max(...values)]
  const rounds = Math.max(...series.map((one) => one.values.length))
  const area = Array.from({ length: height }, () => Array.from({ length: width }, () => ' '))
  for (const [index, one] of [...series.entries()].reverse()) {
    for (const [round, value] of one.values.entries()) {
      if (!Number.isFinite(value)) continue
      const line = area[Math.round(safeDivide(high - value, high - low) * (height - 1))]
      const column = Math.round(safeDivide(round, rounds - 1) * (width - 1))
      if (line) line[column] = MARKS[index % MARKS.length] ?? '●'
    }
  }
  return [...withAxis(area, [high, low].map(format)), formatLegend(series)].join('\n')
}

export function percent(value: number): string {
  return `${(100 * value).toFixed(1)} %`
}

function withAxis(area: readonly string[][], [top = '', bottom = '']: readonly string[]): string[] {
  const margin = Math.max(top.length, bottom.length)
  const lines = area.map((line, index) => {
    const label = index === 0 ? top : index === area.length - 1 ? bottom : ''
    return `${label.padStart(margin)} ┤${line.join('')}`.trimEnd()
  })
  return [...lines, `${' '.repeat(margin)} └${'─'.repeat(area[0]?.length ?? 0)} rounds`]
}

function formatLegend(series: readonly Series[]): string {
  return series.map(({ name }, index) => `${MARKS[index % MARKS.length] ?? '●'} ${name}`).join('   ')
}

function formatOptional(value: number | undefined, format: (value: number) => string): string {
  return value === undefined ? '' : format(value)
}

function safeDivide(part: number, whole: number): number {
  return whole === 0 ? 0 : part / whole
}
