import { expect, it } from 'vitest'
import type { ComparedCampaign, ComparedMetric, Comparison } from '#insights/comparison/comparison.ts'
import { describeChart } from './chart.ts'
import { createComparisonChart, createComparisonTables } from './comparison.ts'
import { parseAxis } from './curves.ts'

function createCampaign(label: string, baseline?: number): ComparedCampaign {
  const point = { updates: 1, wanted: 1, samples: 1, evaluations: 3, completedAt: '' }
  const points = [
    { ...point, round: 1, seconds: 30, totalBytes: 500, metrics: { accuracy: 0.6 } },
    { ...point, round: 4, seconds: 90, metrics: { accuracy: 0.8 } },
  ]
  return {
    label,
    name: label,
    namespace: 'default',
    uid: label,
    deleted: false,
    task: 'Training',
    phase: 'Completed',
    plannedRounds: 4,
    curve: { points, rounds: 4, omitted: 2, pending: 0, initial: { accuracy: 0.1 } },
    baseline: baseline === undefined ? undefined : { type: 'Mean', metrics: { accuracy: baseline } },
  }
}

function compare(campaigns: ComparedCampaign[], metrics: ComparedMetric[] = []): Comparison {
  return { formatVersion: 1, campaigns, metrics, settings: [], notes: [] }
}

it.each([
  ['round', [0, 1, 4]],
  ['time', [0, 30, 90]],
  ['bytes', [0, 500]],
  ['constructor', [0, 1, 4]],
])('places the points of the axis "%s" at %j', (axis, xs) => {
  const { series } = createComparisonChart(compare([createCampaign('a')]), 'accuracy', parseAxis(axis))
  expect(series[0]?.points.map(({ x }) => x)).toEqual(xs)
})

it.each([
  [
    [0.5, 0.5],
    ['a', 'b', 'Baseline'],
  ],
  [
    [0.5, undefined],
    ['a', 'b', 'Baseline'],
  ],
  [
    [0.5, 0.4],
    ['a', 'b'],
  ],
])('draws the baselines %j only if they agree', ([a, b], labels) => {
  const { series } = createComparisonChart(
    compare([createCampaign('a', a), createCampaign('b', b)]),
    'accuracy',
    'round',
  )
  expect(series.map(({ label }) => label)).toEqual(labels)
})

it('keeps a campaign without the metric in the legend, even if the name is a member of every object', () => {
  const chart = createComparisonChart(compare([createCampaign('a', 0.5)]), 'constructor', 'round')
  expect(describeChart(chart)).toBe('constructor by round. a (no values): no values.')
})

it.each([
  ['Higher', [0.7, 0.9, null], [1]],
  ['Lower', [0.7, 0.9, 0.7], [0, 2]],
  ['Lower', [0.7, 0.7, null], []],
  [undefined, [0.7, 0.9, null], []],
] as const)('with %s as better, marks among %j the columns %j', (better, lasts, marked) => {
  const values = lasts.map((last) => (last === null ? null : { last }))
  const [results] = createComparisonTables(compare([], [{ name: 'm', better, values }]))
  expect(results?.rows[0]?.cells.flatMap(({ isBest }, index) => (isBest ? index : []))).toEqual(marked)
})

it('names the round of a value that later rounds lack, and does not let it lead', () => {
  const values = [{ last: 0.9, lastRound: 2 }, { last: 0.7 }, { last: 0.8 }]
  const [results] = createComparisonTables(compare([], [{ name: 'm', better: 'Higher', values }]))
  expect(results?.rows[0]?.cells).toEqual([
    { text: '0.9 in round 2', isBest: false },
    { text: '0.7', isBest: false },
    { text: '0.8', isBest: true },
  ])
})

it('lets the published round lead, and adds the score on the test set', () => {
  const values = [{ last: 0.7, published: { round: 2, value: 0.9 } }, { last: 0.8 }]
  const facts = { formatVersion: 1, isStorable: true, metric: 'm', scoredOn: 'TestSet' } as const
  const verdict = { ...facts, overall: { federated: 0.85, samples: 400 }, nodes: [] }
  const campaigns = [{ ...createCampaign('a'), verdict }, createCampaign('b')]
  const [results] = createComparisonTables(compare(campaigns, [{ name: 'm', better: 'Higher', values }]))
  expect(results?.rows).toMatchObject([
    {
      cells: [
        { text: '0.9 in round 2', isBest: true },
        { text: '0.8', isBest: false },
      ],
    },
    { title: 'm on the test set', cells: [{ text: '0.85 (400 samples)' }, {}] },
  ])
})
