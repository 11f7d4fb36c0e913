// Finished rounds as a hub stores them, with fixed times.
import { join } from 'node:path'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { Round } from '#federation/coordinator/campaign/round.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import type { ClosedRecord, ResultsRecord } from '#federation/coordinator/store/results.ts'
import { encodeDetails } from '#federation/coordinator/summary/finished-rounds.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import {
  fixedClipping,
  NODES_GUARANTEE,
  protectedTraining,
} from '#federation/coordinator/testing/protection.ts'
import { EvaluationDetails, Scores, type CampaignPlan } from '#federation/wire/generated/tributary.ts'
import { T0 } from '#operator/testing/builders.ts'

export interface RoundCase {
  readonly plan: Partial<CampaignPlan>
  /** Changes to the FederatedRound. */
  readonly spec: object
  /** Whether the round was retried, and had late, dropped and cut-off updates. */
  readonly isEventful?: boolean
  readonly results?: Omit<ResultsRecord, 'outliers'>
  readonly sent?: ClosedRecord['sent']
}

const NORM = 1.23456789
const metrics = { loss: 0.123456789, accuracy: 0.876543219 }
const node = (name: string, value: number) => ({ node: name, value })
const details = encodeDetails(
  EvaluationDetails.fromPartial({
    nodes: 2,
    samples: 20,
    baseline: { type: 'MostFrequentClass', metrics: { loss: 0.693147181, accuracy: 0.5 } },
    spreads: [
      { metric: 'loss', worst: node('a', 2 / 3), median: node('b', 1 / 3), best: node('b', 1 / 9) },
      { metric: 'accuracy', worst: node('a', 0.7), median: node('b', 0.8), best: node('b', 0.9) },
      { metric: 'incomplete', worst: node('a', 1) },
    ],
  }),
)
const coverage = { nodes: 2, eligible: 4 }
const scores = Scores.fromPartial({
  nodes: 1,
  expected: 1,
  samples: 500,
  metrics,
  base: { loss: 2 / 3 },
  basis: 'e',
})
const trainer = { training: { iou: 1 / 3, dice: 2 / 3 }, received: { score: 1 / 7 }, warnings: {} }
const clipping = { type: 'Fixed', fixed: { maximumNorm: NORM } }

export const ROUND_CASES: Record<string, RoundCase> = {
  // No real campaign has all of these at once.
  full: {
    plan: { training: protectedTraining({ ...fixedClipping(NORM), maxSamples: 40 }), bestBy: 'loss' },
    spec: {},
    isEventful: true,
    results: { summary: { evaluations: 2, metrics, metricError: 0.0123456789, coverage, details }, trainer },
    sent: { bytes: 4096 },
  },
  // As a hub of release 0.2.0 closed it.
  sparse: { plan: {}, spec: {} },
  evaluation: {
    plan: { task: { kind: { $case: 'evaluation', value: { version: 2 } } } },
    spec: { task: { type: 'Evaluation' }, rounds: undefined },
    results: { summary: { evaluations: 2, metrics, details } },
    sent: { bytes: 4096, isPartial: true },
  },
  // Only the evaluators evaluate, and they choose the round.
  scored: {
    plan: {
      bestBy: 'loss',
      evaluators: {
        nodes: [{ node: 'e', pod: 'e' }],
        chooseRound: true,
        mustImprove: false,
        vacantProfiles: [],
      },
    },
    spec: { evaluators: { profiles: ['center'], chooseRound: true }, publish: 'BestRound' },
    results: { summary: { evaluations: 0, metrics: {}, scores } },
    sent: { bytes: 4096 },
  },
  private: {
    plan: {
      training: protectedTraining({ ...fixedClipping(NORM), guarantee: NODES_GUARANTEE }),
      bestBy: 'loss',
    },
    spec: {
      aggregation: { clipping },
      privacy: { guarantee: { type: 'Nodes', epsilon: 8, delta: 1e-6, maxRounds: 3 } },
    },
    isEventful: true,
    results: {
      summary: { evaluations: 2, metrics: { loss: metrics.loss }, metricError: 0.0312345678 },
      trainer,
    },
    sent: { bytes: 4096 },
  },
}

const blob = (digest: string) => ({ digest, size: 8 })

/** Returns a campaign whose round 2 has finished. */
export async function finishRound(
  directory: string,
  { plan, isEventful = false, results, sent }: RoundCase,
): Promise<{ campaign: Campaign; round: Round }> {
  const campaign = await Campaign.create(directory, validateCampaignPlan(campaignPlan(plan)))
  const round = await Round.create(join(directory, 'rounds', '2'), {
    round: 2,
    attempt: isEventful ? 3 : 1,
    participants: ['a', 'b', 'c', 'd'],
    minimumUpdates: 1,
    openedMs: T0 + 2250,
    ...(isEventful && { firstOpenedMs: T0 + 1125 }),
    deadlineMs: T0 + 60_000,
    base: blob('base'),
    state: {},
    learningRate: 0.1,
    clippingNorm: NORM,
    population: 4,
  })
  const updates = [
    { participant: 'a', digest: 'a', samples: 1_234_567, steps: 4, loss: 1 / 3, norm: 2 },
    { participant: 'b', digest: 'b', samples: 30, steps: 4, loss: 0.5, norm: 1 },
  ]
  for (const update of updates) {
    round.updates.set(update.participant, { ...update, size: 800, acceptedMs: T0 + 3000 })
    round.evaluations.set(update.participant, { participant: update.participant, samples: 10, metrics })
  }
  if (isEventful) round.dropped.set('d', { participant: 'd' })
  round.commit = { closedMs: T0 + 7000, updates, ...(isEventful && { cutOff: ['c'] }) }
  round.result = {
    parameters: blob('merged'),
    state: {},
    deltas: [],
    mergedMs: T0 + 7500,
    evaluationDeadlineMs: T0 + 9500,
    evaluators: ['a', 'b'],
  }
  const outliers = { nodes: [], peaks: {} }
  round.closed = { closedMs: T0 + 8875, results: results && { ...results, outliers }, sent }
  campaign.add(round)
  return { campaign, round }
}
