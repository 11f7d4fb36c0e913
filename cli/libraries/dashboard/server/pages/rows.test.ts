import { expect, it } from 'vitest'
import { campaign, condition, record, round } from '#insights/testing/objects.ts'
import { formatNoisy } from '../../display/format.ts'
import { createCampaignStatus } from '../testing/objects.ts'
import { toCampaignRow } from './rows.ts'

it('shows a metric that the METRIC column rounds to 0', () => {
  const row = toCampaignRow({ campaign: campaign(createCampaignStatus(4000)) })
  expect(row.metric).toEqual({ name: 'loss', value: 0.00025 })
})

const measured = (number: number, loss: number) => round(number, { metrics: { loss }, metricError: 0.031 })
const ROUNDS = [measured(1, 0.512), measured(2, 0.234), measured(3, 0.456)]
const [, SECOND = round(2), LAST = round(3)] = ROUNDS
const evaluated = ({ round, metrics, metricError }: typeof LAST) => ({
  evaluation: { round, metrics, metricError, evaluations: 3, nodes: 0, samples: 0 },
})
const COMPLETE = { conditions: [condition('Complete', 'True', 'RoundsDone')] }

it.each([
  { shown: 'the last round', status: { metric: '0.46 ± 0.03' } },
  {
    shown: 'the last round, while an earlier one is published',
    status: { metric: '0.46 ± 0.03', publishedRound: 2, ...evaluated(LAST) },
  },
  {
    shown: 'the published round, if that is the result',
    status: { metric: '0.23 ± 0.03', publishedRound: 2, ...evaluated(SECOND), ...COMPLETE },
  },
  {
    shown: 'a published round that the record no longer has',
    status: { metric: '0.23 ± 0.03', publishedRound: 2, ...evaluated(SECOND), ...COMPLETE },
    rounds: [measured(1, 0.1), LAST],
  },
])('shows the metric of $shown, before and after deletion', ({ status, rounds = ROUNDS }) => {
  const live = campaign({ ...status, metricName: 'loss', history: rounds.toReversed() })
  for (const source of [{ campaign: live }, { record: record(live, rounds) }]) {
    const { metric } = toCampaignRow(source)
    expect(formatNoisy(metric?.value, metric?.error)).toBe(status.metric)
  }
})

it('reads the metric from the rounds, whatever the METRIC column says', () => {
  const live = campaign({ ...COMPLETE, metric: 'reworded', metricName: 'loss', history: [LAST] })
  for (const source of [{ campaign: live }, { record: record(live, ROUNDS) }])
    expect(toCampaignRow(source).metric).toEqual({ name: 'loss', value: 0.456, error: 0.031 })
})

it("shows the evaluators' metric if there is no held-out one", () => {
  const scores = (loss: number) => ({ nodes: 1, expected: 1, samples: 50, metrics: { loss } })
  const rounds = [0.5, 0.25].map((loss, index) => round(index + 1, { metrics: {}, evaluators: scores(loss) }))
  const evaluators = { ...scores(0.25), round: 2, metricName: 'loss' }
  const live = campaign({ evaluators, history: rounds.toReversed() })
  for (const source of [{ campaign: live }, { record: record(live, rounds) }])
    expect(toCampaignRow(source)).toMatchObject({
      metric: { name: 'evaluators:loss', value: 0.25 },
      trend: [0.5, 0.25],
    })
})
