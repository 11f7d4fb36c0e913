import { expect, it } from 'vitest'
import type { Curve } from '#insights/curve.ts'
import { createUpdatesChart } from './charts.ts'
import { createHistogram } from './histogram.ts'

function createCurve(rounds: number[]): Curve {
  const point = {
    metrics: {},
    updates: 3,
    wanted: 4,
    samples: 1,
    evaluations: 3,
    completedAt: '',
    seconds: 0,
  }
  return {
    points: rounds.map((round) => ({ ...point, round })),
    rounds: rounds.length,
    omitted: 0,
    pending: 0,
  }
}

it.each([
  ['consecutive rounds', [7, 8, 9], 'bar', ['7', '8', '9']],
  ['thinned rounds', [1, 2, 4], 'line', undefined],
  ['many rounds', Array.from({ length: 61 }, (_, index) => index + 1), 'line', undefined],
])('chooses the chart of the updates for %s', (_, rounds, type, categories) => {
  const chart = createUpdatesChart(createCurve(rounds))
  expect([chart.type, chart.categories]).toEqual([type, categories])
  expect(chart.series.map(({ points }) => points[0]?.y)).toEqual([3, 1])
})

it.each([
  [
    { binEdges: [0, 1.000_01, 1.000_02], histogram: [5, 0], below: 2, above: 0 },
    { '< 0': 2, '0 to 1.00001': 5, '1.00001 to 1.00002': 0 },
  ],
  [
    { binEdges: [0, 10], histogram: [5], above: 1 },
    { '0 to 10': 5, '> 10': 1 },
  ],
  [
    { categories: ['rain', 'other'], histogram: [5, 6], other: 7 },
    { rain: 5, other: 6, '(other)': 7 },
  ],
  [{}, {}],
])('gives the column %j the bars %j', (column, bars) => {
  const { categories = [], series } = createHistogram({ name: 'c', count: 1, missing: 0, ...column })
  expect(series[0]?.points.map(({ x, y }) => [categories[x], y])).toEqual(Object.entries(bars))
})
