import { expect, it } from 'vitest'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import {
  fixedClipping,
  NODES_GUARANTEE,
  protectedTraining,
  ROWS_GUARANTEE,
} from '#federation/coordinator/testing/protection.ts'
import { addNoise } from '#federation/privacy/noise.ts'
import { summarizePrivately } from './private-summary.ts'

const training = protectedTraining({ ...fixedClipping(1), guarantee: NODES_GUARANTEE })
const campaign = { plan: validateCampaignPlan(campaignPlan({ training })) }

function aRound(first: { samples: number; loss: number }): Round {
  const records = Array.from({ length: 100 }, (_, index) => {
    const { samples, loss } = index === 0 ? first : { samples: 1, loss: 1 }
    return { participant: `node-${index}`, samples, metrics: { loss } }
  })
  const evaluations = new Map(records.map((record) => [record.participant, record]))
  return { evaluations, attempt: { population: 100, participants: [] } } as unknown as Round
}

function release(round: Round, seed: number): { value: number; error: number } {
  const key = new Uint8Array(Uint32Array.of(seed, 0, 0, 0, 0, 0, 0, 0).buffer)
  const { metrics, metricError } = summarizePrivately(campaign, round, () => key).summary
  return { value: metrics['loss']!, error: metricError! }
}

it('under Nodes, the error that is shown is the deviation of the metric', () => {
  const round = aRound({ samples: 1, loss: 1 })
  const releases = Array.from({ length: 1000 }, (_, seed) => release(round, seed))
  const squares = releases.reduce((sum, { value, error }) => sum + ((value - 1) / error) ** 2, 0)
  expect(Math.sqrt(squares / releases.length)).toBeCloseTo(1, 1)
  expect(releases[0]?.error).toBeCloseTo((4 * 2 * 2) / 100, 6)
})

it('under Nodes, one node moves the metric by at most its maximum over the number of nodes', () => {
  const [nothing, most] = [-5, 1e9].map((loss) => release(aRound({ samples: 1e9, loss }), 1).value)
  expect(most! - nothing!).toBeCloseTo(2 / 100, 6)
})

const withRate = {
  plan: validateCampaignPlan(campaignPlan({ training: protectedTraining({ guarantee: ROWS_GUARANTEE }) })),
}

function divide(...ratios: { sum: number; count: number }[]) {
  const records = ratios.map((noisedMetric, index) => ({
    participant: `${index}`,
    samples: 1,
    metrics: {},
    noisedMetric,
  }))
  const evaluations = new Map(records.map((record) => [record.participant, record]))
  return summarizePrivately(withRate, {
    evaluations,
    attempt: { population: 1, participants: [] },
  } as unknown as Round)
}

it.each([0.5, 0.9])(
  'with a sampling rate, the error that is shown is the deviation of a share of %d',
  (share) => {
    const noise = { sensitivity: 1, noiseMultiplier: 3, dimension: 2, key: new Uint8Array(32) }
    const scores = Array.from({ length: 400 }, (_, round) => {
      const ratios = [0, 20, 400].map((count) => {
        const pair = Float64Array.of(share * count, (1 - share) * count)
        addNoise(pair, { ...noise, purpose: `${round} ${count}` })
        return { sum: 2 * pair[0]!, count: pair[0]! + pair[1]! }
      })
      const { metrics, metricError } = divide(...ratios).summary
      return (metrics['loss']! - 2 * share) / metricError!
    })
    expect(Math.abs(scores.reduce((sum, score) => sum + score) / 400)).toBeLessThan(0.15)
    expect(Math.abs(Math.hypot(...scores) / Math.sqrt(400) - 1)).toBeLessThan(0.1)
  },
)

it.each([-1e80, 0, 12])('with a sampling rate, a total count of %d gives a reason and no metric', (count) => {
  expect(divide({ sum: 5, count })).toEqual({
    summary: { evaluations: 1, metrics: {} },
    noMetrics: expect.stringContaining('must hold out more than 13 rows') as unknown,
  })
})

it.each([
  [1e80, 2],
  [-1e80, 0],
])('with a sampling rate, a hostile sum of %d stays within the range of the metric', (sum, loss) => {
  expect(divide({ sum, count: 100 }).summary).toEqual({
    evaluations: 1,
    metrics: { loss },
    metricError: 0.06,
  })
})
