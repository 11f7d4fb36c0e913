import { expect, it } from 'vitest'
import { compareCampaigns } from '#insights/comparison/compare.ts'
import { at, campaign, record, round, rounds } from '#insights/testing/objects.ts'
import { type CurveChoice, formatComparison } from './format.ts'

const source = (name: string, logged = rounds(3)) => ({ record: record(campaign({}, {}, name), logged) })
const slow = [1, 2].map((number) => round(number, { completedAt: at(25 * number), totalBytesUp: 0 }))
const comparison = compareCampaigns([source('fast'), source('slow', slow)])

function formatCurve(choice: CurveChoice, of = comparison): string[] {
  return (formatComparison(of, choice).split('\n\n')[1] ?? '').replaceAll(/ +/g, ' ').split('\n')
}

it.each([
  ['round', ['1 1 1', '2 0.5 0.5', '3 0.3333 –']],
  ['time', ['10 s 1 –', '20 s 0.5 –', '25 s 0.5 1', '30 s 0.3333 1', '50 s – 0.5']],
  ['bytes', ['2 kB – 1', '3 kB 1 1', '4 kB 1 0.5', '6 kB 0.5 –', '9 kB 0.3333 –']],
] as const)('shows what each campaign had reached by %s', (by, rows) => {
  expect(formatCurve({ metric: 'loss', by })).toEqual([
    `loss by ${by}:`,
    `${by.toUpperCase()} fast slow`,
    ...rows,
  ])
})

it('samples a long curve from its first round to its last, and says so', () => {
  const lines = formatCurve({}, compareCampaigns([source('long', rounds(100))]))
  expect([lines[0], lines[2], lines.at(-1)]).toEqual([
    'accuracy by round (10 of 100 points; -o csv has all):',
    '1 0.5',
    '100 0.9901',
  ])
})

it('says where a curve ends if that is between two sampled rounds', () => {
  const lines = formatCurve({}, compareCampaigns([source('long', rounds(100)), source('short', rounds(87))]))
  expect(lines.slice(-2)).toEqual(['89 0.9889 0.9886 (ended at 87)', '100 0.9901 –'])
})

it('numbers the columns of ten campaigns', () => {
  const ten = compareCampaigns(
    Array.from({ length: 10 }, (_, index) => source(`traffic-2026010${index}-0200`)),
  )
  expect(formatComparison(ten, {})).toMatch(/^#10 +traffic-20260109-0200\n\nMETRIC +#1 .* #10$/m)
})

it('lists the metrics if the requested one is unknown, also if there are none', () => {
  expect(() => formatCurve({ metric: 'auc' })).toThrow(
    '--metric auc: no campaign has this metric; they have accuracy, loss',
  )
  expect(() => formatCurve({ metric: 'auc' }, compareCampaigns([source('new', [])]))).toThrow(
    'they have none',
  )
})
