import { expect, it } from 'vitest'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import {
  fixedClipping,
  NODES_GUARANTEE,
  protectedTraining,
} from '#federation/coordinator/testing/protection.ts'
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
