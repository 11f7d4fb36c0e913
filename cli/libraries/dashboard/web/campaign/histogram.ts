import type { StatisticsStatus } from '#crds/federated-round/statistics.ts'
import type { ChartSpec } from '#dashboard/display/chart.ts'

export type StatisticsColumn = StatisticsStatus['columns'][number]

/** Values outside the bins or categories get bars of their own. Edges are not rounded, because close ones would look equal. */
export function createHistogram(column: StatisticsColumn): ChartSpec {
  const { name, histogram = [], binEdges = [], categories, below, above, other } = column
  const outside = (label: string, count: number | undefined): [string, number][] =>
    count ? [[label, count]] : []
  const bars = [
    ...outside(`< ${String(binEdges[0])}`, below),
    ...histogram.map((count, index): [string, number] => [
      categories?.[index] ?? binEdges.slice(index, index + 2).join(' to '),
      count,
    ]),
    ...outside(`> ${String(binEdges.at(-1))}`, above),
    ...outside('(other)', other),
  ]
  return {
    type: 'bar',
    x: { title: name, unit: 'number' },
    y: { title: 'Count', unit: 'count' },
    categories: bars.map(([label]) => label),
    series: [{ label: 'Count', style: 0, points: bars.map(([, y], x) => ({ x, y })) }],
  }
}
