// A campaign with a guarantee, and the budget of its data set.
import { API_VERSION } from '#crds/common/names.ts'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import type { PrivacyBudgetResource } from '#operator/runtime/custom-resources.ts'
import type { SampleCampaign } from './campaigns.ts'
import { ago, condition, NAMESPACE } from './common.ts'

const CLAIM = { type: 'Nodes', epsilon: 8, delta: 1e-6 }

export const BUDGET = {
  apiVersion: API_VERSION,
  kind: 'PrivacyBudget',
  metadata: { name: 'trips', namespace: NAMESPACE },
  spec: { dataset: 'trips', protects: 'Nodes', epsilon: 10, delta: 1e-6 },
  status: { epsilon: '7.98', spentEpsilon: '5.97', campaigns: 1 },
} satisfies PrivacyBudgetResource

export function createPrivateCampaign(): SampleCampaign {
  const rounds = Array.from({ length: 10 }, (_, index): LoggedRound => ({
    round: index + 1,
    updates: 400,
    wanted: 400,
    samples: 0,
    evaluations: 400,
    metrics: { accuracy: 0.85 - 0.6 / (index + 1) },
    metricError: 0.031,
    clipping: { norm: 0.1 + 0.5 / (index + 1) },
    completedAt: ago(400 * 86_400 - 60 * index),
  }))
  const spec = {
    modelRef: { name: 'comfort' },
    dataset: 'trips',
    rounds: 10,
    aggregation: { clipping: { type: 'Adaptive' } },
    privacy: { guarantee: { ...CLAIM, maxRounds: 20 } },
  }
  const status = {
    observedGeneration: 1,
    phase: 'Completed',
    round: 10,
    rounds: 10,
    history: rounds.toReversed(),
    metricName: 'accuracy',
    metric: '0.79 ± 0.03',
    privacy: { guarantee: { ...CLAIM, spentEpsilon: 5.97, spentRounds: 10, noiseMultiplier: 3.125 } },
    conditions: [condition('BudgetAvailable', true, 'Reserved', '10 rounds are reserved')],
  }
  return { manifest: minimalRound(spec, 'private'), rounds, status }
}
