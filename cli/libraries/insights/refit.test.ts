import { expect, it } from 'vitest'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { containerRound, minimalRound } from '#crds/testing/manifests.ts'
import { buildRefitSpec, findRefitObstacle } from './refit.ts'

const toSpec = (fields: Record<string, unknown> = {}) => FederatedRoundSpec.parse(minimalRound(fields).spec)
const BEST = { round: 7, metricName: 'loss', metrics: {} }
const until = { metric: 'auc', atLeast: 0.9 }

it.each<[FederatedRoundSpec, boolean, string]>([
  [toSpec({ privacy: { secureAggregation: {} } }), false, 'would spend the budget twice'],
  [toSpec({ task: { type: 'Statistics' } }), false, 'trains no model'],
  [FederatedRoundSpec.parse(containerRound().spec), false, 'holds out samples itself'],
  [toSpec(), true, 'anomaly threshold'],
  [buildRefitSpec(toSpec(), {}), false, 'holdoutFraction is 0.01'],
])('says why a campaign has no refit (%#)', (spec, isAutoencoder, cause) => {
  expect(findRefitObstacle(spec, isAutoencoder)).toContain(cause)
})

it.each<[Record<string, unknown>, object]>([
  [{ evaluation: { split: 'Groups' } }, { rounds: 7, evaluation: { split: 'Tail', holdoutFraction: 0.01 } }],
  [{ evaluation: { split: 'Stratified' } }, { evaluation: { split: 'Stratified' } }],
  [{ publish: 'EveryRound' }, { publish: 'OnCompletion' }],
  [{ publish: 'Never' }, { publish: 'Never' }],
  [{ until, evaluation: { metrics: ['macroF1'] } }, { evaluation: { metrics: ['auc', 'macroF1'] } }],
  [
    { until, evaluators: { profiles: ['lab'], mustImprove: true } },
    { until: { metric: 'auc', patience: 7 }, evaluators: { mustImprove: true } },
  ],
])('changes %j into %j', (first, refit) => {
  expect(buildRefitSpec(toSpec(first), { best: BEST, round: 9 })).toMatchObject(refit)
})

it('lets nothing end the refit early or choose its round', () => {
  const first = toSpec({ until, evaluators: { profiles: ['lab'], chooseRound: true }, publish: 'BestRound' })
  const refit = buildRefitSpec(first, { best: BEST })
  expect([refit.until, refit.evaluators]).toEqual([undefined, { profiles: ['lab'] }])
})
